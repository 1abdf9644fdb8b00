import Glibc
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
            deleteAuthorityKey(configuration, logger: logger)
            let managed = try ManagedMember(configuration)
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

    /// Leaves a folder alone that the operator has linked, mounted or named in `cluster.ca`.
    static func deleteAuthorityKey(_ configuration: Configuration, logger: Logger) {
        let files = MemberFiles(in: configuration.dataDirectory)
        var (data, folder, given) = (stat(), stat(), stat())
        guard stat(configuration.dataDirectory, &data) == 0,
            lstat(files.authority.directory, &folder) == 0, folder.st_mode & S_IFMT == S_IFDIR,
            folder.st_dev == data.st_dev,
            stat(configuration.texts["cluster.ca"] ?? "", &given) != 0
                || (given.st_dev, given.st_ino) != (folder.st_dev, folder.st_ino)
        else { return }
        do { try files.deleteAuthorityKey() } catch {
            logger.error(
                "delete the CA's key from this machine, because this node cannot: \(error)")
        }
    }
}
