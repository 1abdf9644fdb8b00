import AviaryKit
import JSON
import Testing

@testable import Commands

struct TemplateTests {
    private static let content: String = #"""
        {"hosts": ["a", "b"], "none": [], "off": "False", "word": "false", "nil": null,
         "rows": [{"n": 1}, {"n": null}], "grid": [[1, 2], [3]], "n": 9, "log.level": "info",
         "db": {"host": "h", "a.org/tier": "web"}, "db.host": "hidden", "map": "{\"port\":8}"}
        """#

    private func render(_ text: String, _ values: Document.Values) throws -> (
        text: String, warnings: [Template.Warning]
    ) {
        try Template(text, file: "t").render(
            Document(json: Array(Self.content.utf8)), named: "app", values: values)
    }

    @Test(arguments: [
        ("{{#hosts}}<{{.}}>{{/hosts}}", #"<["a", "b"]>"#, "<a><b>"),
        ("{{#none}}N{{/none}}{{^none}}E{{/none}}", "N", "E"),
        ("{{#off}}D{{/off}}", "D", ""),
        ("{{#rows._children}}<{{n}}>{{/rows._children}}", "<1><9>", "<1><>"),
        ("{{#grid}}({{#.}}x{{/.}}){{/grid}}", "(x)", "(xx)(x)"),
        ("{{json(map.port)}}", #""8""#, "8"),
    ])
    func `types count only on request`(template: String, asText: String, asJSON: String) throws {
        #expect(try render(template, .text).text == asText)
        #expect(try render(template, .json).text == asJSON)
    }

    @Test(arguments: [
        ("{{log.level}} {{db.a.org/tier}} {{db.host}}", "info web h"),
        ("{{#db}}{{log.level}} {{_name}}{{/db}}", "info db"),
        ("{{#word}}W{{/word}}{{nil}}{{#absent}}{{x}}{{/absent}}", "W"),
        ("{{=<% %>=}}<% n %>{{n}}<%={{ }}=%>{{{n}}}{{&n}}{{! {{#a }}", "9{{n}}99"),
        ("{{#reversed(hosts)}}{{.}}{{^last()}},{{/last()}}{{/reversed(hosts)}}", "b,a"),
        ("{{uppercased(first(hosts))}}{{count(hosts)}}", "A2"),
    ])
    func `a correct template has no warning`(template: String, expected: String) throws {
        let result = try render(template, .exact)
        #expect(result.text == expected)
        #expect(result.warnings.isEmpty)
    }

    @Test(arguments: [
        ("\n{{db.hots}}", "t: line 2: db.hots has no", true),
        ("{{jsno(db)}}", "t: line 1: jsno(db) has no", true),
        ("{{#hosts._children}}{{x}}{{/hosts._children}}", "t: line 1: x has no", true),
        ("{{#hosts}}{{/hosts}}", "t: line 1: hosts is a list", false),
        ("{{#off}}{{/off}}", "t: line 1: off counts as true", false),
    ])
    func `a warning names its tag once`(template: String, start: String, isMissing: Bool) throws {
        let warnings = try render(template, .text).warnings
        #expect(warnings.map { $0.isMissing } == [isMissing])
        #expect(warnings.first?.text.hasPrefix(start) == true)
    }

    @Test(arguments: [("{{=<% %>=}}", "<%#a%>", "<%/a%>", ""), ("{{", "json(", ")", "}}")])
    func `nesting ends at 100 levels`(start: String, open: String, close: String, end: String)
        throws
    {
        func nested(_ count: Int) -> String {
            [
                start, String(repeating: open, count: count), "a",
                String(repeating: close, count: count), end,
            ].joined()
        }
        _ = try TemplateTags(nested(100))
        #expect(throws: AviaryError.self) { try TemplateTags(nested(101)) }
    }

    @Test func `a JSON value is parsed once`() throws {
        let map = TemplateValue("map", Document(Array(#"{"port":8}"#.utf8)), .text)
        let first = try #require(map.member("port") as? TemplateValue)
        let second = try #require(map.member("port") as? TemplateValue)
        #expect(ObjectIdentifier(first) == ObjectIdentifier(second))
    }
}
