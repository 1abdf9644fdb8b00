import ArgumentParser
import AviaryKit
import JSON
import Testing

@testable import Commands

private func compact(_ document: Document) -> String {
    String(decoding: document.json(), as: UTF8.self)
}

private let chain: String = (0..<100).map { "- &a\($0 + 1) [*a\($0)]\n" }.joined()
private let doubling: String = (0..<30).map { "a\($0 + 1): &a\($0 + 1) [*a\($0), *a\($0)]\n" }
    .joined()

struct FileTests {
    @Test(arguments: [
        ("a: ~\nb: null\nc:\nd: 'null'", #"{"a":null,"b":null,"c":null,"d":"null"}"#),
        ("l: [~, True, {a: }, !!str 5]", #"{"l":[null,true,{"a":null},"5"]}"#),
        (
            "a: 0x1F\nb: .5\nc: 1.10\nd: '1'\ne: {}\nf: .",
            #"{"a":31,"b":0.5,"c":1.10,"d":"1","e":{},"f":"."}"#
        ),
        ("a: 512b\nb: 'no'\nc: 1b2b", #"{"a":"512b","b":"no","c":"1b2b"}"#),
        (
            "---\n---\na: &x {b: 1, c: 1}\nd: {<<: *x, c: 2}\n---",
            #"{"a":{"b":1,"c":1},"d":{"b":1,"c":2}}"#
        ),
        (
            "a: 1e-3\nb: 1.5e+3\nc: !!float 61e9540\nd: [!!float 1E5]\ne: '0e12345'",
            #"{"a":1e-3,"b":1.5e+3,"c":61e9540,"d":[1E5],"e":"0e12345"}"#
        ),
        ("e:\n  .: {x: y}", #"{"e":{".":{"x":"y"}}}"#),
    ])
    func `YAML keeps its types, also when it is written and read again`(text: String, json: String)
        throws
    {
        let reading = try YAMLFile.read(text)
        #expect(compact(reading.document) == json && reading.remarks.isEmpty)
        #expect(
            compact(
                try YAMLFile.read(
                    YAMLWriter().text(of: reading.document)
                ).document) == json)
    }

    @Test(
        arguments: [
            ("pw: swordfish\na: 1\na: 2", "line 3: duplicate name a"),
            ("a: 1\n---\nb: 2", "--document"),
            ("a: !Join [x]", "!Join"), ("pw: !swordfish two", "in quotes"),
            ("pw: !!swordfish", "in quotes"),
            ("pw: *swordfish", "in quotes"), ("pw: \"swordfish\n", "from line 1"),
            ("a: 1\ndebug: no", "line 2: yes, no"),
            ("mode: 0644\nn: 1_000", "line 1, 2: a value such as"),
            ("rev: 61e9540\nold: [0e12345]\nmode: 0o17", "line 1, 2, 3: a value such as"),
            ("a: 1\nb: \u{1}", "line 2"), ("a: &a [*a]", "no anchor"),
            ("l:\n- &a0 x\n\(chain)", "too deeply"), ("a0: &a0 x\n\(doubling)*a30 : v", "at most"),
        ] as [(String, String)])
    func `an error has its cause and no value`(text: String, cause: String) {
        let error = #expect(throws: AviaryError.self) { try YAMLFile.read(text) }
        #expect(
            error?.description.contains(cause) == true
                && error?.description.contains("swordfish") == false)
    }

    @Test func `long and similar names, and many brackets, are read back`() throws {
        let names = [String(repeating: "n", count: 1_100), "caf\u{e9}", "cafe\u{301}"]
        let document = Document(
            children: names.map {
                .init(Array($0.utf8), Document([UInt8](repeating: 0x5B, count: 2_000)))
            })
        #expect(
            try YAMLFile.read(YAMLWriter().text(of: document)).document == document
        )
    }

    @Test func `a text with several lines is a block, if that reads back the same`() throws {
        let pem = try Document(json: Array(#"{"tls":{"ca":"---A\n\nb: #c\n"},"z":["a\n b"]}"#.utf8))
        #expect(
            YAMLWriter().text(of: pem)
                == "tls:\n  ca: |\n    ---A\n\n    b: #c\nz:\n  - |-\n    a\n     b")
        let pieces = ["a", "\n", " ", "\t", "\r", "#", "---", "\u{85}", "\u{301}"]
        var texts = [""]
        for _ in 0..<4 { texts = texts.flatMap { text in pieces.map { text + $0 } } }
        for text in texts where text.utf8.contains(0x0A) {
            let bytes = Array(text.utf8)
            let document = Document(children: [
                .init([0x61], Document(JSONValue.array([.string(bytes)]).encoded, kind: .literal)),
                .init([0x62], Document(bytes)),
            ])
            #expect(try YAMLFile.read(YAMLWriter().text(of: document) + "\n").document == document)
        }
    }

    @Test func `a variable may be repeated only with its value`() throws {
        #expect(try EnvFile("A=1\nB='x y'\nA=1\nexport B=x y").values.count == 2)
        let error = #expect(throws: AviaryError.self) { try EnvFile("A=1\nB=2\nA=3\n") }
        #expect(error?.description.hasPrefix("line 3: A has another value in line 1") == true)
    }

    @Test func `the other formats`() throws {
        #expect(
            compact(
                try JSONFile.read(#"/* " */{"a":"//\",}", // x\#n"b":1,/**/}"#)
                    .document) == #"{"a":"//\",}","b":1}"#)
        for text in ["{,}", "{} /*", "[]"] {
            #expect(throws: AviaryError.self) { try JSONFile.read(text) }
        }
        let properties = try ParsedSource(
            properties: Array("a.b = http\\://h\nc=a #b \nn=caf\\u00e9".utf8))
        #expect(compact(properties.document) == #"{"a.b":"http://h","c":"a #b ","n":"café"}"#)
        let dumps = [
            try KeyDump.parseConsul(
                #"[{"key":"db/","flags":0,"value":""},{"key":"db/host","flags":0,"value":"aA=="}]"#),
            try KeyDump.parseEtcd(
                #"{"header":{},"kvs":[{"key":"L2RiL2hvc3Q=","value":"aA=="}],"count":1}"#),
        ]
        #expect(dumps.allSatisfy { compact($0.document) == #"{"db":{"host":"h"}}"# })
    }

    @Test(arguments: [
        ("a=1\n#---\na=2", "line 2: Spring"), ("a=1\nb=C:\\users\\me", "line 2 has \\u"),
        ("a=1\na=2", "line 2 repeats the key of line 1"),
    ])
    func `properties that are probably misread are refused`(text: String, cause: String) {
        let error = #expect(throws: AviaryError.self) {
            try ParsedSource(properties: Array(text.utf8))
        }
        #expect(error?.description.contains(cause) == true)
    }

    @Test func `properties have Java's blanks, and Spring's documents`() throws {
        let text = "a=1\n#---\nthousands=\u{a0}\nindent=\u{3000}x\nb=2\nb=2\n#---"
        #expect(
            compact(try ParsedSource(properties: Array(text.utf8), number: 2).document)
                == "{\"b\":2,\"indent\":\"\u{3000}x\",\"thousands\":\"\u{a0}\"}")
    }

    @Test func `a dump of etcd needs its format and its values, and loses its leases`() throws {
        let dump = #"{"header":{},"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"Yg==","lease":7}]}"#
        #expect(throws: AviaryError.self) { try JSONFile.read(dump) }
        #expect(try JSONFile.read(dump, isStated: true).document.children.count == 2)
        let reading = try KeyDump.parseEtcd(dump)
        #expect(compact(reading.document) == #"{"a":1}"# && reading.remarks[0].hasSuffix(": b"))
        #expect(throws: AviaryError.self) {
            try KeyDump.parseEtcd(#"{"header":{},"kvs":[{"key":"YQ=="}]}"#)
        }
    }

    @Test func `a variable keeps the type of its key, or has the type that it spells`() throws {
        #expect(throws: AviaryError.self) { try EnvFile("A=${B}") }
        let known = try Document(json: Array(#"{"pin":"a","pool":1,"nil":null}"#.utf8))
        let file = try EnvFile("PIN=12\nPOOL='2'\nNIL=\nA=3\nB=\"3\"\nC=1.10\nD=true")
        let texts = try EnvironmentVariables.source(of: file, like: known.asTexts).document
        #expect(
            compact(texts.typed(like: known))
                == #"{"A":3,"B":"3","C":"1.10","D":true,"nil":null,"pin":"12","pool":2}"#)
    }

    @Test func `a variable that a shell would run is refused, and an old file keeps its znode`()
        throws
    {
        let document = try Document(
            json: Array(#"{"db":{"host":"it's $HOME"},"path":"/x","random":"x[$(y)]"}"#.utf8))
        let options = try DocumentOptions.parse(["--format", "env", "--allow", "PATH"])
        #expect { try options.text(of: document, isCompact: false) } throws: {
            "\($0)".contains("add --allow RANDOM.")
        }
        let file = try EnvFile("# aviary keeps: RANDOM\nDB_HOST=\"it's \\$HOME\"\nPATH=/x")
        #expect(try EnvironmentVariables.source(of: file, like: document).document == document)
    }

    @Test func `variables can keep their case`() throws {
        let file = try EnvFile("no_proxy=a\nNO_PROXY='${no_proxy}'")
        #expect(throws: AviaryError.self) {
            try EnvironmentVariables.source(of: file, like: Document(children: []))
        }
        let document = try EnvironmentVariables.source(
            of: file, like: Document(children: []), keepsCase: true
        ).document
        #expect(
            try EnvironmentVariables(document, keepsCase: true).all == [
                "no_proxy": "a", "NO_PROXY": "${no_proxy}",
            ])
    }
}
