package import APITypes
import Basics
package import HTTPServer
package import Jute
package import Routes

/// How fresh a read must be.
package struct ReadOptions: Equatable, Sendable {
    package enum Consistency: String, CaseIterable, Sendable {
        /// The committed state of this node, even if the node is behind.
        case local
        /// A state with every write that any node has acknowledged before the request arrived.
        case linearizable
    }

    package var consistency: Consistency
    /// The read waits until this node has applied this transaction (header `Aviary-Min-Zxid`).
    package var minimum: Zxid?
    /// The greatest age that the state may have (`maxStale`); see `StateAge`.
    package var maximumAge: Duration?

    /// Whether the client takes this node's state however old it is.
    package var acceptsAnyAge: Bool { consistency == .local && maximumAge == nil }

    /// - Parameters:
    ///   - headers: Those of the request.
    ///   - query: That of the request.
    ///   - usual: The consistency of a request that has neither `consistency` nor `maxStale`.
    /// - Throws: `bad-parameter` or `bad-zxid`.
    package init(headers: HTTPHeaders, query: Query, usual: Consistency = .linearizable)
        throws(Problem)
    {
        maximumAge = try query.duration("maxStale")
        consistency =
            try query.choice("consistency", Consistency.self)
            ?? (maximumAge == nil ? usual : .local)
        let values = headers.values("Aviary-Min-Zxid")
        guard let value = values.first else { return }
        guard values.count == 1,
            let zxid = String(ascii: value).flatMap({ Zxid(parsing: $0) })
        else { throw Problem(.badZxid) }
        minimum = zxid
    }
}
