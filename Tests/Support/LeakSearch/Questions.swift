import HTTPServer
import Routes

/// What a watcher asks about a path and an earlier transaction.
struct Questions {
    let path: String
    let zxid: String
    /// The zxid before the seed's first transaction.
    let start: String

    static let routes = Resource.Operation.Name.allCases.filter {
        !Questions(path: "/a", zxid: "", start: "").requests(for: $0).isEmpty
    }

    /// A new route does not compile until it is asked or excused here.
    func requests(for route: Resource.Operation.Name) -> [Request] {
        func nowAndThen(_ target: String) -> [Request] {
            [Request(.get, target), Request(.get, "\(target)&at=\(zxid)")]
        }
        switch route {
        case .readZnode: return nowAndThen("/v1/znodes\(path)?raw")
        case .readChildren: return nowAndThen("/v1/children\(path.folder)?include=stat,data")
        case .readDocument:
            return nowAndThen("/v1/documents\(path.folder)?values=exact")
                + nowAndThen("/v1/documents\(path.folder)?protected=omit")
        case .exportTree: return nowAndThen("/v1/tree\(path)?depth=9")
        case .readEvents:
            return [start, zxid].map {
                Request(
                    .get,
                    "/v1/events?path=\(path)&scope=subtree&since=\($0)&include=value,previous&wait=0"
                )
            }
        case .readHistory: return [Request(.get, "/v1/history?path=\(path)&scope=subtree")]
        case .readSeveral:
            let reads =
                #"{"op":"get","path":"\#(path)"},{"op":"children","path":"\#(path.folder)"}"#
            return [Request(.post, "/v1/reads", #"{"operations":[\#(reads)]}"#)]
        case .searchNames: return [Request(.get, "/v1/search\(path.folder)?name=*&value=mark")]
        case .readTargets: return [Request(.get, "/v1/targets\(path.folder)")]
        case .readSizes: return [Request(.get, "/v1/sizes\(path.folder)")]
        case .readACL: return [Request(.get, "/v1/acl\(path)")]
        case .readLock: return [Request(.get, "/v1/locks\(path.folder)")]
        case .readElection: return [Request(.get, "/v1/elections\(path.folder)")]

        // Dry runs, and writes that fail.
        case .putZnode: return [Request(.put, "/v1/znodes\(path)?version=999", "x")]
        case .deleteZnode: return [Request(.delete, "/v1/znodes\(path)?version=999")]
        case .putACL:
            return [Request(.put, "/v1/acl\(path)?version=999", "[\(Protection.open)]")]
        case .transact:
            let check = #"{"op":"check","path":"\#(path)","version":999}"#
            return [Request(.post, "/v1/transactions", #"{"operations":[\#(check)]}"#)]
        case .replaceDocument: return [Request(.put, "/v1/documents\(path.folder)?dryRun", "{}")]
        case .mergeDocument:
            return ["1", "null"].map {
                Request(.patch, "/v1/documents\(path.folder)?dryRun", #"{"\#(path.name)":\#($0)}"#)
            }
        case .undo: return [Request(.post, "/v1/undo", #"{"zxid":"\#(zxid)","dryRun":true}"#)]
        case .rollBack:
            return [
                Request(
                    .post, "/v1/rollbacks", #"{"path":"\#(path)","to":"\#(zxid)","dryRun":true}"#)
            ]
        case .importTree:
            let target = "/v1/tree\(path)?dryRun&prune&onConflict=replace"
            return [Request(.put, target, #"{"path":"/","text":"x"}"#)]

        // The watchers send these among the random operations.
        case .createChild, .copySubtree: return []
        // These tell of the client's own sessions and writes.
        case .readOutcome, .cancelKey, .openSession, .readSession, .closeSession, .keepSessionAlive,
            .acquireLock, .releaseLock, .stand, .resign:
            return []
        // These never look at a client's value.
        case .readQuota, .live, .ready, .readMetrics, .readNode, .whoAmI, .readCluster,
            .readTimeline, .listMembers, .getCA, .getStanding, .join, .getSignIn, .readOpenAPI,
            .explainProblem, .runCommand, .readDashboard, .getSignedIn, .readDashboardFile,
            .readClient, .readClientModule:
            return []
        // These are for administrators and members, from whom nothing is secret.
        case .putQuota, .deleteQuota, .listSessions, .forget, .addMember, .changeMember,
            .removeMember, .handOver, .replaceSecret, .invite, .cancelInvitation, .listAccess,
            .enableAccess, .addAccess, .setRights, .revokeAccess, .trustIssuer, .distrustIssuer,
            .addRule,
            .publishSubtree, .withdrawSubtree, .listClients, .listWatchers, .listSnapshots,
            .takeSnapshot, .downloadSnapshot, .getRecovery, .getRecoveryReport, .exportHeldTree,
            .raiseRecoveryFlag, .exportHistory:
            return []
        }
    }
}
