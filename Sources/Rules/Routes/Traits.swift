extension Resource {
    /// A set of traits, with one bit for each.
    package struct Traits: ExpressibleByArrayLiteral, Sendable {
        var bits: UInt64 = 0

        package init(arrayLiteral traits: Trait...) {
            for trait in traits { bits |= trait.bit }
        }

        @inline(__always) package func contains(_ trait: Trait) -> Bool { bits & trait.bit != 0 }

        func union(_ other: Traits) -> Traits {
            var all = self
            all.bits |= other.bits
            return all
        }
    }

    /// What the pipeline, the proxy or a client must know about an operation.
    package enum Trait: UInt8, CaseIterable, Sendable {
        /// For administrators only.
        case administrative
        /// A request can wait until something changes. The client asks for this with the parameter
        /// `wait` or the header `Prefer`.
        case waits
        /// The body is JSON, and may be longer than a znode. A long body is not parsed on the HTTP
        /// thread.
        case json
        /// The body is written to a file while it arrives.
        case uploads
        /// A write that can have the header `Idempotency-Key`.
        case keyed
        /// A write that can have the header `Aviary-Fence`.
        case fenced
        /// The query may have several `path` parameters.
        case severalPaths
        /// The headers `If-Match` and `If-None-Match` are refused, see `Call.refuseConditions`.
        case unconditional
        /// Needs no role.
        case open
        /// Changes nothing, although the method is not GET.
        case onlyReads
        /// Other members may use it without a role.
        case forMembers
        /// A managed member may use it as an administrator, for `aviary recovery rescue`.
        case forRescues
        /// Is served even above the limits of connections and of the request rate.
        case essential
        /// If an administrator uses it, it is written to the audit log. Administrative operations
        /// that change something do not need this trait.
        case audited
        /// Renews a session, so it is served even if too many other requests are unfinished.
        case renews
        /// Exists only if the path ends with the token of a lock's entry, or only if it does not.
        case onEntry
        case onQueue
        /// Although it is administrative, an owner may use it within its subtrees.
        case forOwners
        /// Although it is administrative, a reader may use it within its subtrees.
        case forReaders
        /// It reads the header `Aviary-Purpose`, as each write of a document does.
        case withPurpose
        /// The node makes the transaction; see `EditRunner`.
        case planned
        /// The body is a document, which may be larger than other JSON.
        case document
        /// Has no data, and pages of every origin may read it.
        case anyOrigin
        /// Needs no role in a public subtree; see `PublicReads`.
        case publishable
        /// A file of the dashboard or of the JavaScript client. It has no data. Requests for it pass
        /// with any `Origin`, which a proxy may have made foreign, and count for no client.
        case file
        /// The query is meant for the page, and may have any parameters.
        case ignoresQuery
        /// A health check.
        case probe
        /// Tells whether the node is ready, also to OPTIONS, with which HAProxy checks health.
        case readiness
        /// Opens or ends a session.
        case opensSession
        case endsSession
        /// A write whose second copy does no harm.
        case repeatable
        /// A read that continues from the cursor in the parameter `since`, or else begins now.
        case continues
        /// A read whose work grows with the subtree.
        case walks
        /// Says `down` to a client whose token the node cannot check yet; see `UncheckedStatus`.
        case tellsCondition
        /// Another node would answer differently, so only the node that the user names may be asked.
        case ofOneNode

        @inline(__always) var bit: UInt64 { 1 &<< UInt64(rawValue) }
    }
}
