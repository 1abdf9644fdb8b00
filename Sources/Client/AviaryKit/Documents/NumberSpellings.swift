import Synchronization

/// Remembers documents with numbers such as `1.10`, so that writing one back keeps their text.
final class NumberSpellings: Sendable {
    private static let capacity: Int = 100
    /// The oldest read comes first.
    private let documents: Mutex<[(path: String, tree: JSONTree)]> = Mutex([])

    func remember(_ tree: JSONTree, at path: String) {
        let isNeeded = tree.hasInexactNumber
        documents.withLock {
            $0.removeAll { $0.path == path }
            if isNeeded { $0 = Array($0.suffix(Self.capacity - 1)) + [(path, tree)] }
        }
    }

    func json(of value: some Encodable, at path: String) throws(AviaryError) -> [UInt8] {
        let json = try Request.json(value)
        let read = documents.withLock { $0.first { $0.path == path } }
        guard let read else { return json }
        return Array(try JSONTree(json).keepingNumbers(of: read.tree).json.utf8)
    }
}
