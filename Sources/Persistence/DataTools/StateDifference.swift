import Jute
package import Storage
import ZnodeTree

/// The differences between two states, znode by znode. Two znodes are left out:
/// `/zookeeper/config`, which each server writes itself, and `/aviary/lineage`, which has the id of
/// the ensemble.
package struct StateDifference: Codable, Equatable, Sendable {
    package enum Kind: String, Codable, Sendable {
        /// Only the first state has the znode.
        case missing
        /// Only the second state has the znode.
        case extra
        /// Both states have the znode, but with different content.
        case conflicting
    }

    package struct Znode: Codable, Equatable, Sendable {
        package var kind: Kind
        package var path: String
        /// What differs, if the kind is `conflicting`: `data`, `acl`, `stat`.
        package var what: [String] = []
        /// The znode's mzxid in the first state.
        package var first: String?
        /// The znode's mzxid in the second state.
        package var second: String?
    }

    package struct State: Codable, Equatable, Sendable {
        package var path: String
        package var inUse: Bool
        package var zxid: String
        package var digest: String
        package var znodes: Int
        package var sessions: Int
    }

    package private(set) var first: State
    package private(set) var second: State
    package private(set) var znodes: [Znode] = []
    /// Sessions that only one of the states has, or that have different timeouts.
    package private(set) var sessions: [String] = []

    package var isEmpty: Bool { znodes.isEmpty && sessions.isEmpty }

    /// Compares the newest states of two sources.
    ///
    /// - Parameters:
    ///   - first: The reference.
    ///   - second: The source to compare with the reference.
    /// - Throws: `.disk`, and errors for damaged files.
    package init(_ first: DataSource, _ second: DataSource) throws(StorageError) {
        let one = try first.newestTree()
        let two = try second.newestTree()
        self.first = try State(of: first, one)
        self.second = try State(of: second, two)
        for pair in one.paired(
            with: two, at: .root, without: [SystemPath.config, SystemPath.lineage])
        {
            if let znode = Znode(pair: pair, one: one, two: two) { znodes.append(znode) }
        }
        let all = Set((one.sessions + two.sessions).map(\.id)).sorted()
        sessions = all.filter { one.timeout(of: $0) != two.timeout(of: $0) }.map(\.description)
    }
}

extension StateDifference.Znode {
    /// Nil if the znode is the same in both trees.
    fileprivate init?(pair: ZnodePair, one: DataTree, two: DataTree) {
        first = pair.first.map { "\(one.stat(of: $0).mzxid)" }
        second = pair.second.map { "\(two.stat(of: $0).mzxid)" }
        path =
            (pair.first.map { one.path(of: $0) } ?? pair.second.map { two.path(of: $0) })
            .map { "\($0)" } ?? ""
        guard let left = pair.first, let right = pair.second else {
            kind = pair.first == nil ? .extra : .missing
            return
        }
        kind = .conflicting
        if one.data(of: left) != two.data(of: right) { what.append("data") }
        if one.acl(of: left) != two.acl(of: right) { what.append("acl") }
        if one.storedStat(of: left) != two.storedStat(of: right) { what.append("stat") }
        if what.isEmpty { return nil }
    }
}

extension StateDifference.State {
    fileprivate init(of source: DataSource, _ tree: DataTree) throws(StorageError) {
        self.init(
            path: source.path, inUse: try source.isInUse(), zxid: "\(tree.lastApplied)",
            digest: hexadecimal(tree.recomputedDigest()), znodes: tree.nodeCount,
            sessions: tree.sessionCount)
    }
}

extension DataSource {
    /// The newest state. For a directory, it includes the whole log.
    ///
    /// - Throws: The errors of `load` or `recover`.
    fileprivate func newestTree() throws(StorageError) -> DataTree {
        switch kind {
        case .snapshot(let store, let name): try store.load(name).tree
        case .directory(let directory): try directory.newestTree()
        }
    }
}

extension StateDifference {
    /// The text that `aviary data diff` prints: a line for each znode and session, and a summary of
    /// both states.
    package var lines: [String] {
        var lines = znodes.map { znode in
            switch znode.kind {
            case .missing: "missing \(znode.path) \(znode.first ?? "")"
            case .extra: "extra \(znode.path) \(znode.second ?? "")"
            case .conflicting:
                """
                conflicting \(znode.path) \(znode.first ?? "") \(znode.second ?? ""): \
                \(znode.what.joined(separator: ", "))
                """
            }
        }
        lines += sessions.map { "session \($0)" }
        for state in [first, second] {
            lines.append(
                """
                \(state.path)\(state.inUse ? ", in use" : ""): state at \(state.zxid), \
                \(state.znodes) znodes, digest \(state.digest)
                """)
        }
        return lines
    }
}
