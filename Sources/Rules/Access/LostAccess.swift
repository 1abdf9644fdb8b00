import JWT
package import Jute

/// The access lists in the files of a member whose writes the ensemble has lost.
///
/// An entry counts as revoked if the member had it once, and no longer had it in the end. So the tokens
/// that the ensemble has made since the two went apart stay.
///
/// - Source: docs/internals/trust.md, "Revocations among lost writes".
package struct LostAccess: Sendable {
    private let lists: [AccessList]
    private let last: AccessList
    /// When the oldest list was written, if it is itself among the lost writes. An entry that is older
    /// than it may have been revoked in files that are gone.
    private let gapEnd: (zxid: Zxid, time: Int64)?

    /// Nil without lists. The oldest comes first.
    package init?(_ lists: [AccessList], gapEnd: (zxid: Zxid, time: Int64)? = nil) {
        guard let last = lists.last else { return nil }
        (self.lists, self.last, self.gapEnd) = (lists, last, gapEnd)
    }

    /// `present` without the access that was taken back.
    package func repeatingRevocations(in present: AccessList, now: Int64) -> AccessList {
        var list = present
        let revoked = present.clients.credentials.filter {
            last.clients.version(of: $0) == nil && had($0)
        }
        for name in Set(revoked.map(\.principal.name)).sorted() {
            _ = list.endInvitations(of: name, now: now)
        }
        for own in present.clients.credentials {
            guard let newest = last.clients.version(of: own)?.principal, newest != own.principal,
                had({ $0.clients.version(of: own)?.principal == own.principal })
            else { continue }
            if newest.role < .admin { _ = list.endInvitations(of: newest.name, now: now) }
            list.clients.narrow(own, to: newest)
        }
        list.clients.restrict(to: last.clients, removing: revoked)
        list.publicSubtrees.withdraw { path, start in
            last.publicSubtrees.publicationZxid(of: path) == nil && had(path, publicAfter: start)
        }
        for rule in present.issuers.rules
        where !last.issuers.rules.contains(rule) && had({ $0.issuers.rules.contains(rule) }) {
            _ = list.endInvitations(of: rule.name, now: now)
            _ = list.issuers.removeRule(rule.name)
        }
        for issuer in present.issuers.issuers {
            func version(in other: AccessList) -> Issuer? {
                other.issuers[issuer.name].flatMap { $0.terms.url == issuer.terms.url ? $0 : nil }
            }
            let newest = version(in: last)
            // Keys that the ensemble has got since then are newer than the member's.
            let isOutdated = had {
                newest == nil ? version(in: $0) != nil : version(in: $0) == issuer
            }
            guard isOutdated, newest != issuer else { continue }
            list.members.endInvitations(ofIssuer: issuer.name)
            list.issuers.replace(issuer.name, with: newest)
        }
        return list
    }

    private func had(_ isInList: (AccessList) -> Bool) -> Bool { lists.contains(where: isInList) }

    private func had(_ credential: ClientRegistry.Credential) -> Bool {
        credential.created < gapEnd?.time ?? .min
            || had { $0.clients.version(of: credential) != nil }
    }

    private func had(_ path: ZnodePath, publicAfter start: Zxid) -> Bool {
        start < gapEnd?.zxid ?? .zero || had { $0.publicSubtrees.start(of: path) == start }
    }
}
