import JSON
import Testing

@testable import Commands

struct TemplatePlaceTests {
    /// Nil if a strict run writes nothing.
    private func render(_ template: String, _ json: String, as output: String = "out") throws
        -> String?
    {
        let (text, warnings) = try Template(template, file: "t", output: output).render(
            Document(json: Array(#"{"x":\#(json)}"#.utf8)), named: "app", values: .exact)
        return warnings.contains(where: \.failsStrict) ? nil : text
    }

    @Test(
        arguments: [
            (#"{"dir": "{{x}}"}"#, #""C:\\new\\table""#, nil), ("a='{{x}}'", #""it's""#, nil),
            (#"a="{{x}}""#, #""say \"a\"""#, nil), (#"run: "sh -c 'a {{x}}'""#, #""'""#, nil),
            (#"a="\"" b="{{x}}""#, #""\"""#, nil), ("server {{x}};", #""a;\nserver b""#, nil),
            ("{{x}}{{x}}", #""a\rb""#, nil), ("server {{x}};", #""a\r\n""#, "server a;"),
            (" {{x}}\n", #""a\nb\n""#, " a\n b\n"), ("{{#x}}{{.}}{{/x}}", #""a\nb""#, "a\nb"),
            (#"a="{{x}}""#, #""it's""#, #"a="it's""#), ("dir={{x}}", #""C:\\a""#, #"dir=C:\a"#),
            (#""a" {{x}} "b""#, #""\\""#, #""a" \ "b""#),
            ("don't {{x}}, won't", #""'""#, "don't ', won't"),
            (#""{{{x}}}" {{&x}}"#, #""\\\n""#, "\"\\\n\" \\\n"),
            ("a={{json(x)}}", #""<\\\n""#, #"a="<\\\n""#),
        ] as [(String, String, String?)])
    func `a value stays in its place`(template: String, value: String, expected: String?) throws {
        #expect(try render(template, value) == expected)
    }

    @Test(
        arguments: [
            ("<p>{{x}}", #""<b a=\"'\">\n\\""#, "<p>&lt;b a=&quot;&#39;&quot;&gt;\n\\"),
            (#"<a t="{{x}}">"#, #""C:\\a \"\u0301""#, "<a t=\"C:\\a &quot;\u{301}\">"),
            ("<a t={{x}}>", #""a b=c""#, nil), ("<a t={{json(x)}}>", #""a b""#, nil),
            (#"<a t="f({{json(x)}})">"#, #""a""#, #"<a t="f(&quot;a&quot;)">"#),
            ("{{{x}}}", #""<b>""#, "<b>"),
            ("<script>x={{json(x)}}", #""</s>""#, #"<script>x="\u003c/s\u003e""#),
            (#"<script>u="{{x}}"</script>{{x}}"#, #""a&b""#, #"<script>u="a&b"</script>a&amp;b"#),
            (#"<SCRIPT a>u="{{x}}""#, #""\"""#, nil), ("<script>{{x}}", #""</script>""#, nil),
            ("<![CDATA[{{x}}]]>{{x}}", #""&""#, "<![CDATA[&]]>&amp;"),
            ("<![CDATA[{{x}}]]>", #""]]>""#, nil),
        ] as [(String, String, String?)])
    func `markup is escaped`(template: String, value: String, expected: String?) throws {
        for output in ["index.html", "pom.XML"] {
            #expect(try render(template, value, as: output) == expected)
        }
        let stated = "{{%CONTENT_TYPE:HTML}}\n" + template
        #expect(try render(stated, value) == expected)
    }

    @Test(
        arguments: [
            ("{{x}}", "{}", nil), ("{{x}}", "null", nil), ("{{x}}.", #""""#, "."),
            ("{{#x}}on{{/x}}", #""False""#, nil), ("{{#x}}a{{/x}}", #""[1]\n""#, nil),
            ("{{#x}}{{.}}{{/x}}.", "null", "."), ("{{uppercased(x)}}", "null", nil),
            ("{{empty(x)}} {{count(x)}}", #"{"a":1,"b":2}"#, "false 2"),
            ("{{empty(x)}} {{count(x)}}", "{}", "true 0"), ("{{empty(x)}}", #""abc""#, "false"),
            ("{{plusone(x)}} {{even(x)}}", "8", "9 true"), ("{{plusone(x)}}", #""8""#, nil),
            ("{{plusone(x)}}", "9223372036854775807", nil),
        ] as [(String, String, String?)])
    func `tags and functions see types`(template: String, value: String, expected: String?) throws {
        #expect(try render(template, value) == expected)
    }
}
