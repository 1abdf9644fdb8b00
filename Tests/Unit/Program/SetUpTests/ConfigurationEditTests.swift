import Testing
import Text

@testable import SetUp

struct ConfigurationEditTests {
    @Test func `only changed and managed lines become comments`() {
        let old = [
            "# mine", "dataDir = /d", "server.1=a:\\", "  1:2", "http.port=1", "tickTime=5", "",
        ]
        let values = ["dataDir": "/d", "http.port": "2", "backup.directory": "/a\\b\nmyid=3"]
        let edit = ConfigurationEdit(old.map { Array($0.utf8) }, setting: values)
        let read = Dictionary(
            uniqueKeysWithValues: PropertiesFile(lines: edit.lines).lines.map { ($0.key, $0.value) }
        )
        #expect(read == values.merging(["tickTime": "5"]) { $1 } && edit.dropped == ["server.1"])
        #expect(edit.content.starts(with: "# mine\ndataDir = /d\n#server.1".utf8))
        #expect(ConfigurationEdit(edit.lines, setting: values).lines == edit.lines)
    }
}
