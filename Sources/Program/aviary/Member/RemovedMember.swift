import Logging
import Node
import NodeCore
import SetUp
import Settings
import TLS
import Zab

/// A removed member may be the only one that knows that its removal is committed. So it answers votes,
/// without a port for clients, until all other members know.
enum RemovedMember {
    /// Returns when nothing is left to tell, or when the task is cancelled.
    static func announceRemoval(_ configuration: Configuration, logger: Logger) async {
        guard configuration.ensemble.isManaged else { return }
        do {
            let files = MemberFiles(in: configuration.dataDirectory)
            guard try files.removalReason() == .removed, try SetUpJournal(files).pending() == nil
            else {
                return
            }
            let managed = try ManagedMember(configuration)
            managed.renewCertificate(logger: logger)
            guard let tls = try SecurityFiles(configuration, managed: managed).members else {
                return
            }
            let node = try Node(
                NodeSettings(configuration), links: LinkSettings(configuration, tls: tls),
                logger: logger
            ) { exitProcess($0) }
            func mustTell() async -> Bool {
                // A node that has missed its removal has nothing to tell, and would vote.
                guard node.status.membership[node.id] == nil else { return false }
                let allKnow = await managed.handshakeWithOthers(of: node, with: tls)
                return !allKnow && managed.peers.successor == nil
            }
            do {
                if await mustTell() {
                    try await node.start()
                    repeat { try await Task.sleep(for: .seconds(2)) } while await mustTell()
                }
            } catch {
                await node.stop()
                throw error
            }
            await node.stop()
        } catch {
            if !Task.isCancelled {
                logger.error("this node cannot tell the others of its removal: \(error)")
            }
        }
    }
}
