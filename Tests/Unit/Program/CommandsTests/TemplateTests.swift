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
        ("{{#word}}D{{/word}}", "", "D"),
        ("{{#rows._children}}<{{n}}>{{/rows._children}}", "<1><9>", "<1><>"),
        ("{{#grid}}({{#.}}x{{/.}}){{/grid}}", "(x)", "(xx)(x)"),
        ("{{json(map.port)}}", #""8""#, "8"),
    ])
    func `the text view has no types`(template: String, asText: String, asJSON: String) throws {
        #expect(try render(template, .text).text == asText)
        #expect(try render(template, .exact).text == asJSON)
    }

    @Test(arguments: [
        ("{{log.level}} {{db.a.org/tier}} {{db.host}}", "info web h"),
        ("{{#db}}{{log.level}} {{_name}}{{/db}}", "info db"),
        ("{{#word}}W{{/word}}{{#nil}}{{.}}{{/nil}}{{#absent}}{{x}}{{/absent}}", "W"),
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
        ("{{jsno(db)}}", "t: line 1: {{jsno(db)}} has the unknown function jsno()", true),
        ("{{#hosts._children}}{{x}}{{/hosts._children}}", "t: line 1: x has no", true),
        ("{{#hosts}}{{/hosts}}", "t: line 1: hosts is a list", true),
        ("{{#off}}{{/off}}", "t: line 1: off is a string, so it counts as true", true),
    ])
    func `a warning names its tag once`(template: String, start: String, failsStrict: Bool) throws {
        let warnings = try render(template, .text).warnings
        #expect(warnings.map { $0.failsStrict } == [failsStrict])
        #expect(warnings.first?.text.hasPrefix(start) == true)
    }

    /// The letters are for the views text and exact.
    @Test(arguments: [
        ("false\n", "FF"), ("false\r\n", "FF"), ("\n", "TT"), ("\r\n", "TT"),
        ("False\n", "TT"), ("FALSE\r\n", "TT"), ("[]\n", "TT"), ("true\n", "TT"),
        ("0\n", "TT"), ("no\n", "TT"), ("false\n\n", "TT"), (" false", "TT"),
        ("false\nx", "TT"), ("[1,2]\n", "TT"),
    ])
    func `a final line end does not make false true`(value: String, expected: String) throws {
        let template = try Template("{{#a}}T{{/a}}{{^a}}F{{/a}}{{{a}}}", file: "t")
        let document = Document(children: [.init(Array("a".utf8), Document(Array(value.utf8)))])
        for (values, letter) in zip([Document.Values.text, .exact], expected) {
            let result = template.render(document, named: "app", values: values)
            #expect(result.text == "\(letter)\(value)")
            if value.hasPrefix("[") {
                #expect(result.warnings.first?.text.contains("_children") == true)
            }
        }
    }

    @Test(arguments: [
        ("{{else}}", "{{/pool}}{{^pool}}", true), ("{{ else }}", "{{/pool}}{{^pool}}", true),
        ("{{this.port}}", "{{.}}", true), ("{{@key}}", "{{_name}}", true),
        ("{{@index}}", "{{index()}}", true), ("{{../n}}", "leave out ../", true),
        ("{{ #n }}", "remove the blank", true), ("{{~n~}}", "remove each ~", true),
        ("{{upper(n)}}", "uppercased", true), ("{{!-- {{n}}", "out of the comment", true),
        ("{{if}}", "{{#NAME}}…{{/NAME}}", false), ("{{end}}", "{{/pool}}", false),
        ("{{range}}", "{{#NAME._children}}", false), ("{{ $value }}", "{{=<% %>=}}", false),
        ("{{ .Values.port }}", "{{=<% %>=}}", false),
    ])
    func `a mistake is found in a section that is left out`(
        tag: String, remedy: String, failsStrict: Bool
    ) throws {
        let (text, warnings) = try render("a{{#pool}}\r\n\(tag){{/pool}}b", .text)
        #expect(text == "ab")
        #expect(warnings.map(\.failsStrict) == [failsStrict])
        let warning = try #require(warnings.first).text
        #expect(warning.hasPrefix("t: line 2: \(tag) ") && warning.contains(remedy), "\(warning)")
    }

    @Test(arguments: [
        ("{{#n}}1{{end}}2{{/n}}", "12", "{{/n}}", true),
        ("{{^pool}}1{{else}}2{{/pool}}", "12", "{{/pool}}{{#pool}}", true),
        ("{{=<% %>=}}<%#n%>1<%else%>2<%/n%>", "12", "<%/n%><%^n%>", true),
        ("1{{<base}}{{/base}}2", "12", "paste its text", true),
        ("{{#n}}1{{=<% %>=}}2<%/n%>", "12", "change them before it", false),
    ])
    func `a mistake that is rendered has one warning`(
        template: String, expected: String, remedy: String, failsStrict: Bool
    ) throws {
        let (text, warnings) = try render(template, .text)
        #expect(text == expected)
        #expect(warnings.map(\.failsStrict) == [failsStrict])
        #expect(warnings.first?.text.contains(remedy) == true)
    }

    @Test func `a key may be named like a keyword`() throws {
        let content = #"{"else": "a", "$ref": "b", "key": "c", "spans": [{"end": 7}]}"#
        let text =
            "{{else}}{{ $ref }}{{key}}{{#spans}}{{end}}{{/spans}}{{#if}}x{{/if}}{{$b}}!{{/b}}"
        let result = try Template(text, file: "t").render(
            Document(json: Array(content.utf8)), named: "app", values: .exact)
        #expect(result.text == "abc7!")
        #expect(result.warnings.isEmpty)
    }

    @Test(arguments: [
        ("summary: {{$value}} errors\nb\n", "{{$value}}", "{{=<% %>=}}"),
        ("{{#a}}{{$labels.job}}\n{{/a}}", "{{$labels.job}}", "{{=<% %>=}}"),
        ("{{ $value | humanize }}", "{{ $value | humanize }}", "{{=<% %>=}}"),
        ("{{#if x}}a{{/if}}", "{{#if x}}", "{{#x}}…{{/x}}"),
        ("{{#unless x}}a{{/unless}}", "{{#unless x}}", "{{^x}}…{{/x}}"),
        ("{{#each web}}a{{/each}}", "{{#each web}}", "{{#web._children}}"),
        ("{{- range .Items }}{{end}}", "{{- range .Items }}", "{{#NAME._children}}"),
        (#"{{getv "/x"}}"#, #"{{getv "/x"}}"#, "{{db.host}}"),
        (#"{{ key "a/b" }}"#, #"{{ key "a/b" }}"#, "with dots"),
        ("{{/* why */}}", "{{/* why */}}", "{{! … }}"),
        ("{{#a}}\n\n", "{{#a}}", "add {{/a}}"),
        ("{{#a}}\n{{end}}", "{{#a}}", "{{/a}} in place of {{end}} in line 3"),
        ("{{#a}}x{{^}}y{{/a}}", "{{^}}", "{{/a}}{{^a}}"),
        ("{{#a}}{{#b}}{{/a}}", "{{/a}}", "{{#b}} of line 2; that needs {{/b}}"),
        ("{{/a}}", "{{/a}}", "{{#a}}"), ("{{a\nb", "{{a…", "end it with }}"),
        ("{{a} b\n{{c}}", "{{a} b…", "end it with }}"), ("{{{a}} ", "{{{a}}", "end it with }}}"),
        ("{{json(a}}", "{{json(a}}", "{{json(db)}}"), ("{{> head}}", "{{> head}}", "paste"),
        ("{{% note %}}", "{{% note %}}", "{{=<% %>=}}"), ("{{=<%=}}", "{{=<%=}}", "{{=<% %>=}}"),
    ])
    func `an error has the tag, its line and the remedy`(text: String, tag: String, remedy: String)
    {
        let error = #expect(throws: AviaryError.self) { try Template("a\r\n" + text, file: "t") }
        let message = error?.description ?? ""
        #expect(message.hasPrefix("t: line 2: \(tag) ") && message.contains(remedy), "\(message)")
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
        _ = try TemplateTags(nested(100), isMarkup: false)
        #expect(throws: AviaryError.self) { try TemplateTags(nested(101), isMarkup: false) }
    }

    @Test func `a JSON value is parsed once`() throws {
        let map = TemplateValue(
            name: "map", content: Document(Array(#"{"port":8}"#.utf8)), values: .text)
        let first = try #require(map.member("port") as? TemplateValue)
        let second = try #require(map.member("port") as? TemplateValue)
        #expect(ObjectIdentifier(first) == ObjectIdentifier(second))
    }
}
