import APITypes
import NodeCore

extension Resource {
    /// All resources of a node. This table determines the routing, the header `Allow`, the metrics,
    /// the allowed parameters and the size limits of bodies. It also says which role each
    /// operation needs. `openapi/aviary.yaml` describes the same resources for clients, and a
    /// test compares the two.
    ///
    /// The resources with the most requests come first, because the list is searched in this order.
    package static let all: [Resource] = [
        Resource(
            "/v1/znodes/{path}", metric: "znodes",
            .get(
                { $0.znodeReads.readZnode },
                parameters: ["raw", "encoding", "consistency", "maxStale", "wait", "until", "at"],
                traits: [.waits, .publishable]
            ),
            .put(
                { $0.znodeWrites.putZnode },
                parameters: ["parents", "mode", "ttl", "version", "raw"], traits: [.fenced, .keyed]),
            .post(
                { $0.znodeWrites.createChild },
                parameters: ["name", "sequential", "parents", "mode", "ttl"],
                traits: [.fenced, .keyed, .unconditional]),
            .delete(
                { $0.znodeWrites.deleteZnode }, parameters: ["recursive", "atomic", "version"],
                traits: [.fenced, .keyed])),
        Resource(
            "/v1/children/{path}", metric: "children",
            .get(
                { $0.children.readChildren },
                parameters: [
                    "limit", "cursor", "prefix", "include", "consistency", "maxStale", "wait", "at",
                ],
                traits: [.waits, .publishable])),
        Resource(
            "/v1/documents/{path}", metric: "documents",
            .get(
                { $0.documentReads.readDocument },
                parameters: ["values", "consistency", "maxStale", "wait", "at"],
                traits: [.waits, .publishable]),
            .put(
                { $0.documentWrites.writeDocument }, parameters: ["dryRun", "values", "acl"],
                traits: [.json, .fenced, .keyed, .planned, .document]),
            .patch(
                { $0.documentWrites.writeDocument },
                parameters: ["dryRun", "values", "acl", "prune"],
                traits: [.json, .fenced, .keyed, .planned, .document])),
        Resource(
            "/v1/acl/{path}", metric: "acl",
            .get(
                { $0.acls.readACL }, parameters: ["consistency", "maxStale", "wait"], traits: .waits
            ),
            .put({ $0.acls.putACL }, parameters: ["version"], traits: [.json, .audited, .fenced])),
        Resource(
            "/v1/transactions", metric: "transactions",
            .post(
                { $0.transactions.transact }, parameters: [],
                traits: [.json, .fenced, .keyed, .unconditional])),
        Resource(
            "/v1/copies", metric: "copies",
            .post(
                { $0.copies.copy }, parameters: [],
                traits: [.json, .fenced, .keyed, .planned, .unconditional])),
        Resource(
            "/v1/reads", metric: "reads",
            .post(
                { $0.multiReads.readSeveral }, parameters: ["consistency", "maxStale"],
                traits: [.json, .unconditional, .onlyReads])),
        Resource(
            "/v1/outcomes/{key}", metric: "outcomes",
            .get({ $0.outcomes.readOutcome }, parameters: [], traits: .unconditional),
            .delete(
                { $0.outcomes.cancelKey }, parameters: [], traits: [.unconditional, .repeatable])),
        Resource(
            "/v1/quotas/{path}", metric: "quotas",
            .get(
                { $0.quotas.readQuota }, parameters: ["consistency", "maxStale"],
                traits: .unconditional),
            .put(
                { $0.quotas.putQuota }, parameters: [],
                traits: [.fenced, .json, .administrative, .unconditional]),
            .delete(
                { $0.quotas.deleteQuota }, parameters: [],
                traits: [.fenced, .administrative, .unconditional])),

        Resource(
            "/v1/search/{path}", metric: "search",
            .get(
                { $0.explorer.search },
                parameters: ["name", "value", "limit", "cursor", "consistency", "maxStale"],
                traits: [.unconditional, .walks])),
        Resource(
            "/v1/sizes/{path}", metric: "sizes",
            .get(
                { $0.explorer.measureSubtree }, parameters: ["limit", "consistency", "maxStale"],
                traits: [.unconditional, .walks])),
        Resource(
            "/v1/targets/{path}", metric: "targets",
            .get(
                { $0.targets.readTargets }, parameters: ["consistency", "maxStale"],
                traits: .unconditional)),

        // MARK: Coordination

        Resource(
            "/v1/sessions", metric: "sessions",
            .get(
                { $0.sessions.listSessions }, parameters: ["consistency", "maxStale"],
                traits: .administrative),
            .post(
                { $0.sessions.openSession }, parameters: [],
                traits: [.json, .unconditional, .opensSession, .repeatable])),
        Resource(
            "/v1/sessions/{id}", metric: "session",
            .get(
                { $0.sessions.readSession }, parameters: ["consistency", "maxStale"]),
            .delete(
                { $0.sessions.closeSession }, parameters: [],
                traits: [.unconditional, .endsSession, .repeatable])),
        Resource(
            "/v1/sessions/{id}/keepalive", metric: "keepalive",
            .post(
                { $0.sessions.keepSessionAlive }, parameters: [],
                traits: [.unconditional, .renews, .repeatable])
        ),
        lockQueueResource(.lock, "/v1/locks/{path}", metric: "locks"),
        lockQueueResource(.election, "/v1/elections/{path}", metric: "elections"),

        // MARK: Changes

        Resource(
            "/v1/events", metric: "events",
            .get(
                { $0.events.readEvents },
                parameters: [
                    "path", "scope", "types", "since", "limit", "include", "credentials", "wait",
                ],
                traits: [.waits, .severalPaths, .unconditional, .publishable, .continues])),
        Resource(
            "/v1/history", metric: "history",
            .get(
                { $0.history.readHistory },
                parameters: [
                    "path", "scope", "since", "author", "except", "limit", "cursor", "consistency",
                    "maxStale",
                ],
                traits: [.administrative, .forOwners, .unconditional])),
        Resource(
            "/v1/undo", metric: "undo",
            .post(
                { $0.undo.undo }, parameters: [],
                traits: [
                    .json, .administrative, .forOwners, .fenced, .keyed, .planned, .unconditional,
                ])),
        Resource(
            "/v1/forget", metric: "forget",
            .post(
                { $0.forgetting.forget }, parameters: [], traits: [.fenced, .json, .administrative])
        ),
        Resource(
            "/v1/rollbacks", metric: "rollbacks",
            .post(
                { $0.trees.rollBack }, parameters: [],
                traits: [.fenced, .json, .administrative, .forOwners])
        ),
        Resource(
            "/v1/tree/{path}", metric: "tree",
            .get(
                { $0.trees.readTree }, parameters: ["consistency", "maxStale", "at", "depth"],
                traits: [.administrative, .forOwners, .unconditional, .audited]),
            .put(
                { $0.trees.putTree },
                parameters: [
                    "onConflict", "prune", "dryRun", "atomic", "parents", "except", "acl",
                ],
                traits: [.fenced, .uploads, .administrative, .forOwners, .forRescues])),

        // MARK: Operation

        Resource(
            "/livez", metric: "livez",
            .get({ $0.health.live }, parameters: ["verbose"], traits: [.open, .essential, .probe])),
        Resource(
            "/readyz", metric: "readyz",
            .get(
                { $0.health.ready }, parameters: ["verbose"],
                traits: [.open, .essential, .probe, .readiness])),
        Resource(
            "/metrics", metric: "metrics",
            .get({ $0.metrics.readMetrics }, parameters: [], traits: .essential)),
        Resource(
            "/v1/node", metric: "node",
            .get({ $0.cluster.readNode }, parameters: [], traits: [.forMembers, .essential])),
        Resource(
            "/v1/whoami", metric: "whoami", .get({ $0.pages.whoAmI }, parameters: [], traits: .open)
        ),
        Resource(
            "/v1/cluster", metric: "cluster",
            .get(
                { $0.cluster.readCluster }, parameters: ["wait"], traits: [.waits, .tellsCondition])
        ),
        Resource(
            "/v1/cluster/timeline", metric: "timeline",
            .get({ $0.cluster.readTimeline }, parameters: ["since", "until"], traits: .forMembers)),
        Resource(
            "/v1/cluster/members", metric: "members",
            .get({ $0.memberChanges.readMembers }, parameters: ["consistency"]),
            .post({ $0.memberChanges.addMember }, parameters: [], traits: [.json, .administrative])),
        Resource(
            "/v1/cluster/members/{member}", metric: "member",
            .patch(
                { $0.memberChanges.changeMember }, parameters: ["force"],
                traits: [.json, .administrative]),
            .delete(
                { $0.memberChanges.removeMember }, parameters: ["force"], traits: .administrative)),
        Resource(
            "/v1/cluster/leadership", metric: "leadership",
            .post(
                { $0.memberChanges.handOver }, parameters: [],
                traits: [.json, .administrative, .unconditional])),
        Resource(
            "/v1/cluster/secret", metric: "secret",
            .post(
                { $0.sessions.replaceSecret }, parameters: ["revoke"],
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/cluster/ca", metric: "ca",
            .get({ $0.invitations.readAuthority }, parameters: [], traits: [.open, .unconditional])),
        Resource(
            "/v1/cluster/standing", metric: "standing",
            .get(
                { $0.invitations.readBootstrapStatus }, parameters: [],
                traits: [.open, .unconditional])),
        Resource(
            "/v1/cluster/invitations", metric: "invitations",
            .post(
                { $0.invitations.invite }, parameters: [],
                traits: [.json, .administrative, .unconditional])),
        Resource(
            "/v1/cluster/invitations/{name}", parameter: .text, metric: "invitation",
            .delete(
                { $0.invitations.cancel }, parameters: [],
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/cluster/join", metric: "join",
            .post(
                { $0.invitations.join }, parameters: ["dryRun"],
                traits: [.json, .open, .unconditional])),
        Resource(
            "/v1/access", metric: "access",
            .get({ $0.access.list }, parameters: [], traits: [.administrative, .unconditional]),
            .put(
                { $0.access.enable }, parameters: ["dryRun"],
                traits: [.administrative, .unconditional]),
            .post(
                { $0.access.issueToken }, parameters: [],
                traits: [.json, .administrative, .unconditional])),
        Resource(
            "/v1/access/{name}", parameter: .text, metric: "access-name",
            .delete(
                { $0.access.revoke }, parameters: [], traits: [.administrative, .unconditional])),
        Resource(
            "/v1/issuers/{name}", parameter: .text, metric: "issuer",
            .put(
                { $0.trusting.trust }, parameters: [],
                traits: [.json, .administrative, .unconditional]),
            .delete(
                { $0.trusting.distrust }, parameters: [], traits: [.administrative, .unconditional])
        ),
        Resource(
            "/v1/rules", metric: "rules",
            .post(
                { $0.trusting.addRule }, parameters: [],
                traits: [.json, .administrative, .unconditional])),
        Resource(
            "/v1/sign-in", metric: "sign-in",
            .get({ $0.trusting.readSignIn }, parameters: [], traits: [.open, .unconditional])),
        Resource(
            "/v1/public/{path}", metric: "public",
            .put(
                { $0.publishing.publishOrUnpublish }, parameters: [],
                traits: [.administrative, .unconditional]),
            .delete(
                { $0.publishing.publishOrUnpublish }, parameters: [],
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/clients", metric: "clients",
            .get(
                { $0.clients.read }, parameters: [],
                traits: [.administrative, .forMembers, .unconditional])),
        Resource(
            "/v1/watchers", metric: "watchers",
            .get(
                { $0.events.readWatchers }, parameters: [],
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/snapshots", metric: "snapshots",
            .get(
                { $0.snapshots.listSnapshots }, parameters: [],
                traits: [.administrative, .unconditional]),
            .post(
                { $0.snapshots.takeSnapshot }, parameters: [],
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/snapshots/{zxid}", metric: "snapshot",
            .get(
                { $0.snapshots.readSnapshot }, parameters: [], traits: [.administrative, .audited])),
        Resource(
            "/v1/recovery", metric: "recovery",
            .get({ $0.recovery.readRecovery }, parameters: [], traits: .administrative)),
        Resource(
            "/v1/recovery/report", metric: "recovery-report",
            .get({ $0.recovery.readReport }, parameters: [], traits: .administrative)),
        Resource(
            "/v1/recovery/tree", metric: "recovery-tree",
            .get(
                { $0.trees.readTreeOfHeldNode }, parameters: [],
                traits: [.administrative, .unconditional, .audited])),
        Resource(
            "/v1/recovery/flag", metric: "recovery-flag",
            .put({ $0.recovery.raiseFlag }, parameters: [], traits: [.json, .administrative])),
        Resource("/v1/openapi.json", metric: "openapi", .get({ $0.pages.openAPI })),
        Resource(
            "/v1/problems/{code}", metric: "problems", .get({ $0.pages.explainProblem })),
        Resource(
            "/commands/{name}", metric: "commands",
            .get({ $0.commands.runCommand }, parameters: [], traits: .unconditional)),
        Resource(
            "/", metric: "dashboard",
            .get({ $0.pages.readDashboard }, parameters: [], traits: [.open, .file])),
        Resource(
            "/signed-in", metric: "signed-in",
            .get({ $0.pages.readSignedIn }, parameters: [], traits: [.open, .file, .ignoresQuery])),
        Resource(
            "/dashboard/{name}", metric: "files",
            .get({ $0.pages.readDashboard }, parameters: [], traits: [.open, .file])),
        Resource(
            "/client.js", metric: "client",
            .get({ $0.pages.readClient }, parameters: [], traits: [.open, .file, .anyOrigin])),
        Resource(
            "/client/{name}", metric: "modules",
            .get({ $0.pages.readClient }, parameters: [], traits: [.open, .file, .anyOrigin])),
        // Only for other members. The request must contain a proof that only a member can make.
        Resource(
            "/v1/peer/history", metric: "peer",
            .get(
                { $0.history.exportHistory }, parameters: ["after", "through", "remaining"],
                traits: [.forMembers, .essential])
        ),
    ]

    private static func lockQueueResource(
        _ kind: LockQueueKind, _ address: String, metric: String
    ) -> Resource {
        Resource(
            address, metric: metric,
            .get(
                { all in { call throws(Problem) in try all.locks.readQueue(kind, call) } },
                parameters: ["consistency", "maxStale", "wait"], traits: .waits),
            .post(
                { all in { call throws(Problem) in try all.locks.joinQueue(kind, call) } },
                parameters: ["wait"], traits: [.waits, .json, .unconditional, .onQueue]),
            .delete(
                { $0.locks.leaveQueue }, parameters: [],
                traits: [.unconditional, .onEntry, .repeatable]))
    }
}
