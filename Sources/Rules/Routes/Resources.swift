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
                .readZnode,
                parameters: ["raw", "encoding", "consistency", "maxStale", "wait", "until", "at"],
                traits: [.waits, .publishable]
            ),
            .put(
                .putZnode,
                parameters: ["parents", "mode", "ttl", "version", "raw", "retype"],
                traits: [.fenced, .withPurpose, .keyed]),
            .post(
                .createChild,
                parameters: ["name", "sequential", "parents", "mode", "ttl", "retype"],
                traits: [.fenced, .withPurpose, .keyed, .unconditional]),
            .delete(
                .deleteZnode, parameters: ["recursive", "atomic", "version"],
                traits: [.fenced, .withPurpose, .keyed])),
        Resource(
            "/v1/children/{path}", metric: "children",
            .get(
                .readChildren,
                parameters: [
                    "limit", "cursor", "prefix", "include", "consistency", "maxStale", "wait", "at",
                ],
                traits: [.waits, .publishable])),
        Resource(
            "/v1/documents/{path}", metric: "documents",
            .get(
                .readDocument,
                parameters: ["values", "protected", "consistency", "maxStale", "wait", "at"],
                traits: [.waits, .publishable]),
            .put(
                .replaceDocument, parameters: ["dryRun", "values", "acl"],
                traits: [.json, .fenced, .keyed, .planned, .document]),
            .patch(
                .mergeDocument,
                parameters: ["dryRun", "values", "acl", "prune"],
                traits: [.json, .fenced, .keyed, .planned, .document])),
        Resource(
            "/v1/acl/{path}", metric: "acl",
            .get(
                .readACL, parameters: ["consistency", "maxStale", "wait"], traits: [.waits]
            ),
            .put(.putACL, parameters: ["version"], traits: [.json, .audited, .fenced])),
        Resource(
            "/v1/transactions", metric: "transactions",
            .post(
                .transact, parameters: ["retype"],
                traits: [.json, .fenced, .withPurpose, .keyed, .unconditional])),
        Resource(
            "/v1/copies", metric: "copies",
            .post(
                .copySubtree,
                traits: [.json, .fenced, .withPurpose, .keyed, .planned, .unconditional])),
        Resource(
            "/v1/reads", metric: "reads",
            .post(
                .readSeveral, parameters: ["consistency", "maxStale"],
                traits: [.json, .unconditional, .onlyReads])),
        Resource(
            "/v1/outcomes/{key}", metric: "outcomes",
            .get(.readOutcome, traits: [.unconditional]),
            .delete(.cancelKey, traits: [.unconditional, .repeatable])),
        Resource(
            "/v1/quotas/{path}", metric: "quotas",
            .get(
                .readQuota, parameters: ["consistency", "maxStale"],
                traits: [.unconditional]),
            .put(
                .putQuota,
                traits: [.fenced, .json, .administrative, .unconditional]),
            .delete(
                .deleteQuota,
                traits: [.fenced, .administrative, .unconditional])),

        Resource(
            "/v1/search/{path}", metric: "search",
            .get(
                .searchNames,
                parameters: ["name", "value", "limit", "cursor", "consistency", "maxStale"],
                traits: [.unconditional, .walks])),
        Resource(
            "/v1/sizes/{path}", metric: "sizes",
            .get(
                .readSizes, parameters: ["limit", "consistency", "maxStale"],
                traits: [.unconditional, .walks])),
        Resource(
            "/v1/targets/{path}", metric: "targets",
            .get(
                .readTargets, parameters: ["consistency", "maxStale"],
                traits: [.unconditional])),

        // MARK: Coordination

        Resource(
            "/v1/sessions", metric: "sessions",
            .get(
                .listSessions, parameters: ["consistency", "maxStale"],
                traits: [.administrative]),
            .post(
                .openSession,
                traits: [.json, .unconditional, .opensSession, .repeatable])),
        Resource(
            "/v1/sessions/{id}", metric: "session",
            .get(.readSession, parameters: ["consistency", "maxStale"]),
            .delete(
                .closeSession,
                traits: [.unconditional, .endsSession, .repeatable])),
        Resource(
            "/v1/sessions/{id}/keepalive", metric: "keepalive",
            .post(
                .keepSessionAlive,
                traits: [.unconditional, .renews, .repeatable])
        ),
        lockQueueResource(
            "/v1/locks/{path}", metric: "locks", read: .readLock, join: .acquireLock,
            leave: .releaseLock),
        lockQueueResource(
            "/v1/elections/{path}", metric: "elections", read: .readElection, join: .stand,
            leave: .resign),

        // MARK: Changes

        Resource(
            "/v1/events", metric: "events",
            .get(
                .readEvents,
                parameters: [
                    "path", "scope", "types", "since", "limit", "include", "credentials", "wait",
                ],
                traits: [.waits, .severalPaths, .unconditional, .publishable, .continues])),
        Resource(
            "/v1/history", metric: "history",
            .get(
                .readHistory,
                parameters: [
                    "path", "scope", "since", "author", "except", "limit", "cursor", "consistency",
                    "maxStale",
                ],
                traits: [.administrative, .forReaders, .unconditional])),
        Resource(
            "/v1/undo", metric: "undo",
            .post(
                .undo,
                traits: [
                    .json, .administrative, .forOwners, .fenced, .keyed, .planned, .unconditional,
                ])),
        Resource(
            "/v1/forget", metric: "forget",
            .post(.forget, traits: [.fenced, .json, .administrative])
        ),
        Resource(
            "/v1/rollbacks", metric: "rollbacks",
            .post(
                .rollBack,
                traits: [.fenced, .json, .administrative, .forOwners])
        ),
        Resource(
            "/v1/tree/{path}", metric: "tree",
            .get(
                .exportTree, parameters: ["consistency", "maxStale", "at", "depth"],
                traits: [.administrative, .forOwners, .unconditional, .audited]),
            .put(
                .importTree,
                parameters: [
                    "onConflict", "prune", "dryRun", "atomic", "parents", "except", "acl",
                ],
                traits: [.fenced, .uploads, .administrative, .forOwners, .forRescues])),

        // MARK: Operation

        Resource(
            "/livez", metric: "livez",
            .get(.live, parameters: ["verbose"], traits: [.open, .essential, .probe])),
        Resource(
            "/readyz", metric: "readyz",
            .get(
                .ready, parameters: ["verbose"],
                traits: [.open, .essential, .probe, .readiness])),
        Resource(
            "/metrics", metric: "metrics",
            .get(.readMetrics, traits: [.essential, .ofOneNode])),
        Resource(
            "/v1/node", metric: "node",
            .get(.readNode, traits: [.forMembers, .essential])),
        Resource(
            "/v1/whoami", metric: "whoami", .get(.whoAmI, traits: [.open])
        ),
        Resource(
            "/v1/cluster", metric: "cluster",
            .get(.readCluster, parameters: ["wait"], traits: [.waits, .tellsCondition])
        ),
        Resource(
            "/v1/cluster/timeline", metric: "timeline",
            .get(.readTimeline, parameters: ["since", "until"], traits: [.forMembers])),
        Resource(
            "/v1/cluster/members", metric: "members",
            .get(.listMembers, parameters: ["consistency"]),
            .post(.addMember, traits: [.json, .administrative])),
        Resource(
            "/v1/cluster/members/{member}", metric: "member",
            .patch(
                .changeMember, parameters: ["force"],
                traits: [.json, .administrative]),
            .delete(.removeMember, parameters: ["force"], traits: [.administrative])),
        Resource(
            "/v1/cluster/leadership", metric: "leadership",
            .post(
                .handOver,
                traits: [.json, .administrative, .unconditional])),
        Resource(
            "/v1/cluster/secret", metric: "secret",
            .post(
                .replaceSecret, parameters: ["revoke"],
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/cluster/ca", metric: "ca",
            .get(.getCA, traits: [.open, .unconditional])),
        Resource(
            "/v1/cluster/standing", metric: "standing",
            .get(
                .getStanding,
                traits: [.open, .unconditional])),
        Resource(
            "/v1/cluster/invitations", metric: "invitations",
            .post(
                .invite,
                traits: [.json, .administrative, .unconditional])),
        Resource(
            "/v1/cluster/invitations/{name}", parameter: .text, metric: "invitation",
            .delete(
                .cancelInvitation,
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/cluster/join", metric: "join",
            .post(
                .join, parameters: ["dryRun"],
                traits: [.json, .open, .unconditional])),
        Resource(
            "/v1/access", metric: "access",
            .get(.listAccess, traits: [.administrative, .unconditional]),
            .put(
                .enableAccess, parameters: ["dryRun"],
                traits: [.administrative, .unconditional]),
            .post(
                .addAccess,
                traits: [.json, .administrative, .unconditional])),
        Resource(
            "/v1/access/{name}", parameter: .text, metric: "access-name",
            .put(.setRights, traits: [.json, .administrative, .unconditional, .repeatable]),
            .delete(.revokeAccess, traits: [.administrative, .unconditional])),
        Resource(
            "/v1/issuers/{name}", parameter: .text, metric: "issuer",
            .put(
                .trustIssuer,
                traits: [.json, .administrative, .unconditional]),
            .delete(.distrustIssuer, traits: [.administrative, .unconditional])
        ),
        Resource(
            "/v1/rules", metric: "rules",
            .post(
                .addRule,
                traits: [.json, .administrative, .unconditional])),
        Resource(
            "/v1/sign-in", metric: "sign-in",
            .get(.getSignIn, traits: [.open, .unconditional])),
        Resource(
            "/v1/public/{path}", metric: "public",
            .put(
                .publishSubtree,
                traits: [.administrative, .unconditional]),
            .delete(
                .withdrawSubtree,
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/clients", metric: "clients",
            .get(
                .listClients,
                traits: [.administrative, .forMembers, .unconditional])),
        Resource(
            "/v1/watchers", metric: "watchers",
            .get(
                .listWatchers,
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/snapshots", metric: "snapshots",
            .get(
                .listSnapshots,
                traits: [.administrative, .unconditional]),
            .post(
                .takeSnapshot,
                traits: [.administrative, .unconditional])),
        Resource(
            "/v1/snapshots/{zxid}", metric: "snapshot",
            .get(.downloadSnapshot, traits: [.administrative, .audited])),
        Resource(
            "/v1/recovery", metric: "recovery",
            .get(.getRecovery, traits: [.administrative, .ofOneNode])),
        Resource(
            "/v1/recovery/report", metric: "recovery-report",
            .get(.getRecoveryReport, traits: [.administrative, .ofOneNode])),
        Resource(
            "/v1/recovery/tree", metric: "recovery-tree",
            .get(
                .exportHeldTree,
                traits: [.administrative, .unconditional, .audited, .ofOneNode])),
        Resource(
            "/v1/recovery/flag", metric: "recovery-flag",
            .put(.raiseRecoveryFlag, traits: [.json, .administrative, .ofOneNode])),
        Resource("/v1/openapi.json", metric: "openapi", .get(.readOpenAPI)),
        Resource(
            "/v1/problems/{code}", metric: "problems", .get(.explainProblem)),
        Resource(
            "/commands/{name}", metric: "commands",
            .get(.runCommand, traits: [.unconditional, .ofOneNode])),
        Resource(
            "/", metric: "dashboard",
            .get(.readDashboard, traits: [.open, .file])),
        Resource(
            "/signed-in", metric: "signed-in",
            .get(.getSignedIn, traits: [.open, .file, .ignoresQuery])),
        Resource(
            "/dashboard/{name}", metric: "files",
            .get(.readDashboardFile, traits: [.open, .file])),
        Resource(
            "/client.js", metric: "client",
            .get(.readClient, traits: [.open, .file, .anyOrigin])),
        Resource(
            "/client/{name}", metric: "modules",
            .get(.readClientModule, traits: [.open, .file, .anyOrigin])),
        // Only for other members. The request must contain a proof that only a member can make.
        Resource(
            "/v1/peer/history", metric: "peer",
            .get(
                .exportHistory, parameters: ["after", "through", "remaining"],
                traits: [.forMembers, .essential])
        ),
    ]

    private static func lockQueueResource(
        _ address: String, metric: String, read: Operation.Name, join: Operation.Name,
        leave: Operation.Name
    ) -> Resource {
        Resource(
            address, metric: metric,
            .get(read, parameters: ["consistency", "maxStale", "wait"], traits: [.waits]),
            .post(join, parameters: ["wait"], traits: [.waits, .json, .unconditional, .onQueue]),
            .delete(leave, traits: [.unconditional, .onEntry, .repeatable]))
    }
}
