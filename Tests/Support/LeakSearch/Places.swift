import Simulation

/// The paths of one seed. Half of all operations are about one key, so that they meet.
struct Places {
    static let published = "/public"

    let top: String
    let publicTop: String

    init(seed: UInt64) {
        (top, publicTop) = ("/private/\(seed)/app", "\(Self.published)/\(seed)/app")
    }

    var hotKey: String { top + "/a/k" }
    var keys: [String] {
        ["/k", "/j", "/a/j", "/b/k", "/b/j", "/a/b/k"].map { top + $0 }
            + [publicTop + "/k", publicTop + "/a/k"]
    }
    var folders: [String] { [top, top + "/a", top + "/b", publicTop + "/a"] }

    func key(_ random: inout SeededGenerator) -> String {
        random.oneIn(2) ? hotKey : random.pick(keys)
    }

    func any(_ random: inout SeededGenerator) -> String {
        random.oneIn(3) ? random.pick(folders) : key(&random)
    }
}

extension String {
    var folder: String { String(self[..<(lastIndex(of: "/") ?? startIndex)]) }
    var name: String { String(dropFirst(folder.count + 1)) }
}

extension SeededGenerator {
    mutating func pick<Element>(_ elements: [Element]) -> Element {
        elements[Int.random(in: elements.indices, using: &self)]
    }
}
