package import APITypes
package import Jute
package import Zab

extension Membership {
    package func applyingRequest(joining: [Server], leaving: [PeerID]) throws(Problem) -> Membership
    {
        do throws(MembershipError) {
            return try changed(joining: joining, leaving: leaving)
        } catch {
            throw Problem(.badMembers, "\(error).")
        }
    }

    package func server(_ id: PeerID) throws(Problem) -> Server {
        guard let server = self[id] else { throw Problem(.noMember, "There is no member \(id).") }
        return server
    }
}
