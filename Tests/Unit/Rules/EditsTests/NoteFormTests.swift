import JSON
import Simulation
import Testing

@Suite struct NoteFormTests {
    @Test func `a value is a note only in the form that is written`() {
        var random = SeededGenerator(seed: 1)
        let pieces =
            (1...127).map { [UInt8($0)] } + ["é", "\u{2028}", "\\", "\""].map { Array($0.utf8) }
        for _ in 0..<1_000 {
            var note = DocumentNote()
            for _ in 0..<3 {
                note[pieces.shuffled(using: &random).prefix(2).flatMap(\.self)] = .init(
                    type: .null, isEscaped: .random(using: &random))
            }
            var data = note.data
            #expect(DocumentNote(data)?.differences(from: note) == [])
            data[.random(in: data.indices, using: &random)] = .random(in: 0...130, using: &random)
            guard let damaged = DocumentNote(data) else { continue }
            var copy = DocumentNote()
            for name in damaged.differences(from: copy) { copy[name] = damaged[name] }
            #expect(copy.data == data)
        }
    }
}
