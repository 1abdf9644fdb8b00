extension Resource {
    package struct Traits: OptionSet {
        package let rawValue: Int

        package init(rawValue: Int) { self.rawValue = rawValue }

        /// For administrators only.
        package static let administrative = Traits(rawValue: 1)
        /// A request can wait until something changes. The client asks for this with the parameter
        /// `wait` or the header `Prefer`.
        package static let waits = Traits(rawValue: 2)
        /// The body is JSON, and may be longer than a znode. A long body is not parsed on the HTTP
        /// thread.
        package static let json = Traits(rawValue: 4)
        /// The body is written to a file while it arrives.
        package static let uploads = Traits(rawValue: 8)
        /// A write that can have the header `Idempotency-Key`.
        static let keyed: Traits = Traits(rawValue: 1 << 23)
        /// A write that can have the header `Aviary-Fence`.
        static let fenced = Traits(rawValue: 16)
        /// The query may have several `path` parameters.
        package static let severalPaths = Traits(rawValue: 32)
        /// The headers `If-Match` and `If-None-Match` are refused, see `Call.refuseConditions`.
        package static let unconditional = Traits(rawValue: 64)
        /// Needs no role.
        static let open = Traits(rawValue: 1 << 7)
        /// Changes nothing, although the method is not GET.
        package static let onlyReads = Traits(rawValue: 1 << 8)
        /// Other members may use it without a role.
        package static let forMembers = Traits(rawValue: 1 << 9)
        /// A managed member may use it as an administrator, for `aviary recovery rescue`.
        package static let forRescues = Traits(rawValue: 1 << 21)
        /// Is served even above the limits of connections and of the request rate.
        package static let essential = Traits(rawValue: 1 << 10)
        /// If an administrator uses it, it is written to the audit log. Administrative operations
        /// that change something do not need this trait.
        package static let audited = Traits(rawValue: 1 << 11)
        /// Renews a session, so it is served even if too many other requests are unfinished.
        package static let renews = Traits(rawValue: 1 << 12)
        /// Exists only if the path ends with the token of a lock's entry, or only if it does not.
        package static let onEntry = Traits(rawValue: 1 << 13)
        package static let onQueue = Traits(rawValue: 1 << 14)
        /// Although it is administrative, an owner may use it within its subtrees.
        package static let forOwners = Traits(rawValue: 1 << 15)
        /// The node makes the transaction; see `EditRunner`.
        package static let planned = Traits(rawValue: 1 << 16)
        /// The body is a document, which may be larger than other JSON.
        static let document = Traits(rawValue: 1 << 17)
        /// Has no data, and pages of every origin may read it.
        package static let anyOrigin = Traits(rawValue: 1 << 18)
        /// Needs no role in a public subtree; see `PublicReads`.
        package static let publishable: Traits = Traits(rawValue: 1 << 19)
        /// A file of the dashboard or of the JavaScript client. It has no data. Requests for it pass
        /// with any `Origin`, which a proxy may have made foreign, and count for no client.
        package static let file: Traits = Traits(rawValue: 1 << 22)
        /// The query is meant for the page, and may have any parameters.
        static let ignoresQuery = Traits(rawValue: 1 << 20)
        /// A health check.
        static let probe: Traits = Traits(rawValue: 1 << 24)
        /// Tells whether the node is ready, also to OPTIONS, with which HAProxy checks health.
        package static let readiness: Traits = Traits(rawValue: 1 << 25)
        /// Opens or ends a session.
        static let opensSession: Traits = Traits(rawValue: 1 << 26)
        package static let endsSession: Traits = Traits(rawValue: 1 << 27)
        /// A write whose second copy does no harm.
        static let repeatable: Traits = Traits(rawValue: 1 << 28)
        /// A read that continues from the cursor in the parameter `since`, or else begins now.
        static let continues: Traits = Traits(rawValue: 1 << 29)
        /// A read whose work grows with the subtree.
        static let walks: Traits = Traits(rawValue: 1 << 30)
        /// Says `down` to a client whose token the node cannot check yet; see `UncheckedStatus`.
        package static let tellsCondition: Traits = Traits(rawValue: 1 << 31)
    }
}
