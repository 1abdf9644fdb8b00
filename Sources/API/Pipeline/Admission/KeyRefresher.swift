import APITypes
import Access
import Edits
import JWT
import Logging
import Node
import NodeCore
import Replica
import Synchronization
import Text
import Zab

/// Fetches the issuers' keys in the background, and stores changes in the access list.
package final class KeyRefresher: Sendable {
    private struct Watch {
        let stated: Issuer
        var schedule: KeyFetchSchedule = KeyFetchSchedule()
        var task: Task<Void, Never>?
    }

    private let node: any NodeInterface
    private let discovery: OpenIDDiscovery
    private let logger: Logger = Logger(label: "aviary")
    private let watches: Mutex<[String: Watch]> = Mutex([:])

    init(_ node: any NodeInterface, fetch: @escaping IssuerFetch) {
        self.node = node
        discovery = OpenIDDiscovery(fetch: fetch)
    }

    var isFailing: Bool { watches.withLock { $0.values.contains { $0.schedule.failure != nil } } }

    /// Asks for a fetch because of a refused token. This does not wait.
    ///
    /// - Returns: Whether the token may become valid by that fetch.
    func requestFetch(_ refusal: TokenRefusal, of issuer: Issuer) -> Bool {
        if issuer.source == .given { return false }
        return withFetchState(issuer) { watch in
            if refusal.check == .key {
                return watch.schedule.recordUnknown(key: refusal.unknownKey.hashValue)
            }
            watch.schedule.suspectReusedKeyID()
            return false
        }
    }

    /// Begins the fetches that are due.
    func startDueFetches(_ registry: IssuerRegistry) {
        watches.withLock { watches in
            for (name, watch) in watches where registry[name]?.stated != watch.stated {
                watch.task?.cancel()
                watches[name] = nil
            }
        }
        for issuer in registry.issuers where issuer.source != .given && node.status.isSynchronized {
            let isLeader = node.status.role == .leading
            withFetchState(issuer) { watch in
                guard watch.schedule.beginIfDue(isLeader: isLeader, now: node.steadyTime) else {
                    return
                }
                watch.task = Task { await self.refresh(issuer) }
            }
        }
    }

    package func stop() async {
        for task in tasks { task.cancel() }
        await awaitFetches()
    }

    /// Returns when the fetches that have begun are stored, or have failed.
    func awaitFetches() async {
        for task in tasks { await task.value }
    }

    private var tasks: [Task<Void, Never>] { watches.withLock { $0.values.compactMap(\.task) } }

    private func withFetchState<Value: Sendable>(_ issuer: Issuer, _ change: (inout Watch) -> Value)
        -> Value
    {
        watches.withLock { change(&$0[issuer.name, default: Watch(stated: issuer.stated)]) }
    }

    private func refresh(_ issuer: Issuer) async {
        var failure: String?
        do {
            try await store(discovery.refreshed(issuer), over: issuer)
        } catch {
            failure = error.detail
        }
        if Task.isCancelled { return }
        let earlier = withFetchState(issuer) { watch in
            defer { watch.schedule.end(failure: failure) }
            return watch.schedule.failure
        }
        if let failure, failure != earlier {
            logger.warning(
                "the stored keys of the issuer \(issuer.name) stay in use. \(failure.printable)")
        }
    }

    private func store(_ new: Issuer, over old: Issuer) async throws(Problem) {
        if new == old { return }
        for _ in 0..<5 where !Task.isCancelled {
            let tree = node.served.view()
            // Another node's fetch, or an administrator's change, may be newer than this one.
            guard var list = AccessList(in: tree), list.issuers[old.name] == old else { return }
            try list.issuers.trust(new)
            if case .committed = await node.submitAsSystem(try list.write(over: tree).write) {
                return logger.notice("the issuer \(new.name) now has \(new.terms.keys.count) keys")
            }
            do { try await Task.sleep(for: .milliseconds(100)) } catch { throw Problem(.stopping) }
        }
        throw Problem(.noQuorum, "Its new keys could not be stored.")
    }
}
