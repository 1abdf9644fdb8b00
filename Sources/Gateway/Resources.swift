extension Resource {
    /// All resources of a node. This table determines the routing, the header `Allow`, the metrics,
    /// the allowed parameters and the size limits of bodies. It also says which role each
    /// operation needs. `openapi/aviary.yaml` describes the same resources for clients, and a
    /// test compares the two.
    ///
    /// The resources with the most requests come first, because the list is searched in this order.
    package static let all: [Resource] = current + deprecated

    private static let current: [Resource] = [
        Resource(
            "/v1/znodes/{path}", metric: "znodes",
            .get(
                Gateway.readZnode,
                ["raw", "encoding", "consistency", "maxStale", "wait", "until", "at"], .waits
            ),
            .put(Gateway.putZnode, ["parents", "mode", "ttl", "version"], .fenced),
            .post(
                Gateway.createChild, ["name", "sequential", "parents", "mode", "ttl"],
                [.fenced, .unconditional]),
            .delete(Gateway.deleteZnode, ["recursive", "atomic", "version"], .fenced)),
        Resource(
            "/v1/children/{path}", metric: "children",
            .get(
                Gateway.readChildren,
                ["limit", "cursor", "prefix", "include", "consistency", "maxStale", "wait", "at"],
                .waits)),
        Resource(
            "/v1/acl/{path}", metric: "acl",
            .get(Gateway.readACL, ["consistency", "maxStale", "wait"], .waits),
            .put(Gateway.putACL, ["version"], [.json, .audited])),
        Resource(
            "/v1/transactions", metric: "transactions",
            .post(Gateway.transact, [], [.json, .fenced, .unconditional])),
        Resource(
            "/v1/reads", metric: "reads",
            .post(
                Gateway.readSeveral, ["consistency", "maxStale"],
                [.json, .unconditional, .onlyReads])),
        Resource(
            "/v1/outcomes/{key}", metric: "outcomes",
            .get(Gateway.readOutcome, [], .unconditional),
            .delete(Gateway.cancelKey, [], .unconditional)),
        Resource(
            "/v1/quotas/{path}", metric: "quotas",
            .get(Gateway.readQuota, ["consistency", "maxStale"], .unconditional),
            .put(Gateway.putQuota, [], [.json, .administrative, .unconditional]),
            .delete(Gateway.deleteQuota, [], [.administrative, .unconditional])),

        // MARK: Coordination

        Resource(
            "/v1/sessions", metric: "sessions",
            .get(Gateway.listSessions, [], .administrative),
            .post(Gateway.openSession, [], [.json, .unconditional])),
        Resource(
            "/v1/sessions/{id}", metric: "session",
            .get(Gateway.readSession),
            .delete(Gateway.closeSession, [], .unconditional)),
        Resource(
            "/v1/sessions/{id}/keepalive", metric: "keepalive",
            .post(Gateway.keepSessionAlive, [], [.unconditional, .renews])),
        contention(.lock, "/v1/locks/{path}", metric: "locks"),
        contention(.election, "/v1/elections/{path}", metric: "elections"),

        // MARK: Changes

        Resource(
            "/v1/events", metric: "events",
            .get(
                Gateway.readEvents,
                ["path", "scope", "types", "since", "limit", "include", "credentials", "wait"],
                [.waits, .severalPaths, .unconditional])),
        Resource(
            "/v1/history", metric: "history",
            .get(
                Gateway.readHistory, ["path", "scope", "since", "limit", "cursor"],
                [.administrative, .unconditional])),
        Resource(
            "/v1/rollbacks", metric: "rollbacks",
            .post(Gateway.rollBack, [], [.json, .administrative])),
        Resource(
            "/v1/tree/{path}", metric: "tree",
            .get(
                Gateway.readTree, ["consistency", "maxStale", "at", "depth"],
                [.administrative, .unconditional, .audited]),
            .put(
                Gateway.putTree, ["onConflict", "prune", "dryRun", "atomic", "parents"],
                [.uploads, .administrative])),

        // MARK: Operation

        Resource("/livez", metric: "livez", .get(Gateway.live, ["verbose"], [.open, .essential])),
        Resource(
            "/readyz", metric: "readyz", .get(Gateway.ready, ["verbose"], [.open, .essential])),
        Resource("/metrics", metric: "metrics", .get(Gateway.readMetrics, [], .essential)),
        Resource(
            "/v1/node", metric: "node", .get(Gateway.readNode, [], [.forMembers, .essential])),
        Resource("/v1/whoami", metric: "whoami", .get(Gateway.whoAmI, [], .open)),
        Resource(
            "/v1/cluster", metric: "cluster", .get(Gateway.readCluster, ["wait"], .waits)),
        Resource(
            "/v1/cluster/members", metric: "members",
            .get(Gateway.readMembers, ["consistency"]),
            .post(Gateway.addMember, [], [.json, .administrative])),
        Resource(
            "/v1/cluster/members/{member}", metric: "member",
            .patch(Gateway.changeMember, [], [.json, .administrative]),
            .delete(Gateway.removeMember, [], .administrative)),
        Resource(
            "/v1/cluster/leadership", metric: "leadership",
            .post(Gateway.handOver, [], [.json, .administrative, .unconditional])),
        Resource(
            "/v1/cluster/secret", metric: "secret",
            .post(Gateway.replaceSecret, ["revoke"], [.administrative, .unconditional])),
        Resource(
            "/v1/watchers", metric: "watchers",
            .get(Gateway.readWatchers, [], [.administrative, .unconditional])),
        Resource(
            "/v1/snapshots", metric: "snapshots",
            .get(Gateway.listSnapshots, [], [.administrative, .unconditional]),
            .post(Gateway.takeSnapshot, [], [.administrative, .unconditional])),
        Resource(
            "/v1/snapshots/{zxid}", metric: "snapshot",
            .get(Gateway.readSnapshot, [], [.administrative, .audited])),
        Resource(
            "/v1/recovery", metric: "recovery",
            .get(Gateway.readRecovery, [], .administrative)),
        Resource(
            "/v1/recovery/report", metric: "recovery-report",
            .get(Gateway.readReport, ["limit", "cursor"], .administrative)),
        Resource(
            "/v1/recovery/flag", metric: "recovery-flag",
            .put(Gateway.raiseFlag, [], [.json, .administrative]),
            .delete({ OldRecovery($0).lowerFlag }, [], [.administrative, .unconditional])),
        Resource("/v1/openapi.json", metric: "openapi", .get(Gateway.openAPI)),
        Resource(
            "/v1/problems/{code}", metric: "problems", .get(Gateway.explainProblem)),
        Resource(
            "/commands/{name}", metric: "commands", .get(Gateway.runCommand, [], .unconditional)),
        Resource("/", metric: "dashboard", .get(Gateway.readDashboard, [], .open)),
        Resource("/dashboard/{name}", metric: "files", .get(Gateway.readDashboard, [], .open)),
        // Only for other members. The request must contain a proof that only a member can make.
        Resource(
            "/v1/peer/history", metric: "peer",
            .get(
                Gateway.exportHistory, ["after", "through", "remaining"], [.forMembers, .essential])
        ),
    ]

    private static func contention(
        _ kind: ContentionKind, _ address: String, metric: String
    ) -> Resource {
        Resource(
            address, metric: metric,
            .get(
                { gateway in { call throws(Problem) in try gateway.readContention(kind, call) } },
                ["consistency", "maxStale", "wait"], .waits),
            .post(
                { gateway in { call throws(Problem) in try gateway.contend(kind, call) } },
                ["wait"], [.waits, .json, .unconditional, .onQueue]),
            .delete(Gateway.leaveContention, [], [.unconditional, .onEntry]))
    }
}
