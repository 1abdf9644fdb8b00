import APITypes
import Access
import HTTPServer
import Jute
package import Monitoring
import Node
import NodeCore
import Replica
import Synchronization
import ZnodeTree

/// Tells a client that asks for it which ensemble this is, and where its members are.
///
/// - Source: docs/reference/http.md, "Following the members".
package final class EnsembleHeaders: Sendable {
    /// The value of `Aviary-Members`.
    struct MemberList: Equatable {
        let tag: [UInt8]
        let text: String

        /// Nil if the node's own URL is not known yet.
        init?(_ members: [ClusterMember], own: PeerID) {
            let entries = members.compactMap { member in Self.entry(of: member).map { (member, $0) }
            }
            guard let first = entries.first(where: { $0.0.id == own })?.1 else { return nil }
            let present = entries.filter { !$0.0.isRemoved }
            let all = present.map(\.1).sorted().joined(separator: " ")
            let tag = hexadecimal(UInt64(CRC32C.checksum(of: Array(all.utf8))), digits: 8)
            self.tag = Array(tag.utf8)
            text = ([tag, first] + present.filter { $0.0.id != own }.map(\.1)).joined(
                separator: " ")
        }

        private static func entry(of member: ClusterMember) -> String? {
            guard let url = member.url, url.utf8.allSatisfy({ 0x21...0x7E ~= $0 }) else {
                return nil
            }
            return url + (member.isRemoved ? ";removed" : member.isVoter ? "" : ";observer")
        }
    }

    private let node: any NodeInterface
    private let adminToken: Principal.Proof?
    /// Nil while this node is not synchronized.
    private let list: Mutex<MemberList?> = Mutex(nil)
    /// That of the last list, which stays while there is none.
    private let lastTag: Mutex<[UInt8]?> = Mutex(nil)

    init(_ node: any NodeInterface, adminToken: Principal.Proof?) {
        self.node = node
        self.adminToken = adminToken
    }

    package func note(members: [ClusterMember]) {
        let new = node.status.isSynchronized ? MemberList(members, own: node.id) : nil
        list.withLock { $0 = new }
        // Otherwise all the members that a client knows could be gone before its wait ends.
        if let new, let old = lastTag.withLock({ exchange(&$0, with: new.tag) }), old != new.tag {
            node.waits.membersChanged()
        }
    }

    /// Whether a client that sends this value in `Aviary-Ensemble` means another ensemble.
    static func isForOther(
        _ stated: ArraySlice<UInt8>, own name: @autoclosure () -> String?,
        isAlone: @autoclosure () -> Bool
    ) -> Bool {
        if isSame(stated, as: "several") { return isAlone() }
        return !isSame(stated, as: "none") && name()?.utf8.elementsEqual(stated) != true
    }

    func isForOther(_ head: HTTPRequestHead) -> Bool {
        guard let stated = head.headers["Aviary-Ensemble"] else { return false }
        return Self.isForOther(
            stated, own: node.served.lineage?.name, isAlone: node.status.otherMembers.isEmpty)
    }

    func add(
        to response: inout HTTPResponse, _ head: HTTPRequestHead, _ credentials: Credentials,
        problem: Problem?
    ) {
        if let stated = head.headers["Aviary-Ensemble"], problem?.code != .misdirected {
            if problem?.code == .otherEnsemble {
                let lineage = node.served.lineage
                let isSuccessor = lineage?.family.contains { $0.utf8.elementsEqual(stated) } == true
                return response.headers.add(
                    "Aviary-Ensemble", (lineage?.name ?? "none") + (isSuccessor ? ";successor" : "")
                )
            }
            // Any other value is this ensemble's name, or the request would have been refused.
            if isSame(stated, as: "several") || isSame(stated, as: "none"),
                let name = node.served.lineage?.name
            {
                response.headers.add("Aviary-Ensemble", name)
            }
        }
        guard let tag = head.headers["Aviary-Members"], credentials.role >= .read,
            let text = list.withLock({ $0?.tag[...] == tag ? nil : $0?.text }),
            // The other members would refuse this token.
            adminToken == nil || credentials.principal?.proof != adminToken
        else { return }
        response.headers.add("Aviary-Members", text)
    }
}
