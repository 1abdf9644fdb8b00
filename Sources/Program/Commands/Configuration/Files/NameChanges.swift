import JSON
import Jute

/// Finds the names of a file whose order or type probably matters. Most files are unsorted without harm.
struct NameChanges {
    private var changed: [String] = []

    /// Takes the names of one object, in the order of the file. YAML reads `404:` as a number.
    mutating func check(_ names: [[UInt8]], numbers: Set<[UInt8]> = []) {
        let sorted = names.sorted { $0.precede($1) }
        for (name, successor) in zip(names, sorted) {
            let isRule =
                name.contains(UInt8(ascii: "*"))
                || !name.isEmpty && name.allSatisfy { 0x30...0x39 ~= $0 }
            if isRule && name != successor || numbers.contains(name) {
                changed.append(oneLine(name))
            }
        }
    }

    mutating func check(_ json: JSONValue) {
        guard case .object(let object) = json else { return }
        check(object.members.map(\.key))
        for member in object.members { check(member.value) }
    }

    var remarks: [String] {
        changed.isEmpty
            ? []
            : [
                "names come back as strings, sorted by their bytes, which changes \(shortList(changed)); a list keeps its order"
            ]
    }
}
