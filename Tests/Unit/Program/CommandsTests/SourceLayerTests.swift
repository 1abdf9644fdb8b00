import AviaryKit
import JSON
import Testing

@testable import Commands

@Suite struct SourceLayerTests {
    @Test(
        arguments: [
            ("db: {host: b}", nil), ("# db: 1", nil), ("---\n# nothing", nil), ("db: null", nil),
            ("db: {}", nil),
            ("db:\n  host:", nil), ("cache.host: b", nil), ("db: {host: b, Host: c}", nil),
            ("db.host: b", "line 1: db.host does not override db/host"),
            ("Db: {Host: b}", "Db/Host does not override db/host"),
            ("db__pool: 9", "db__pool does not override db/pool"),
            ("db:\n#  host: b", "line 1: the empty value"),
        ] as [(String, String?)])
    func `an override works or is refused`(text: String, cause: String?) throws {
        let base = try YAMLFile.read("a: 1\n---\ndb: {host: a, pool: 5}", number: 2, layer: .base)
        let later = try YAMLFile.read(text, number: 2, layer: .later)
        guard let cause else { return try later.check(overriding: base.document) }
        let error = #expect(throws: AviaryError.self) { try later.check(overriding: base.document) }
        #expect(error?.description.contains(cause) == true)
    }

    @Test(arguments: [SourceLayer.only, .base])
    func `a first source needs more than comments`(layer: SourceLayer) {
        #expect(throws: AviaryError.self) { try YAMLFile.read("# db: 1", layer: layer) }
    }
}
