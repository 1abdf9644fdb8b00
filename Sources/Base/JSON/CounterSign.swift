/// Tells a counter from a setting, for a file that does not say from which state it was made.
///
/// A setting collects many writes too, over the years or from each deployment. So the writes must be
/// frequent, and the file must take a whole number back.
package enum CounterSign {
    /// People rarely edit one key this often.
    package static let manyWrites: Int = 10

    /// `new` is nil for a deletion.
    package static func goesBack(from old: [UInt8], to new: [UInt8]?) -> Bool {
        guard let present = number(old) else { return false }
        return new.map { number($0) ?? .max < present } ?? true
    }

    /// Whether a znode has had many writes, and more than one in each hour of its life.
    package static func isBusy(writes: Int, ageMs: Int64) -> Bool {
        writes >= manyWrites && writes > ageMs / 3_600_000
    }

    private static func number(_ text: [UInt8]) -> Int64? {
        guard text.count <= 32 else { return nil }
        return Int64(String(decoding: text.filter { $0 > 0x20 }, as: UTF8.self))
    }
}
