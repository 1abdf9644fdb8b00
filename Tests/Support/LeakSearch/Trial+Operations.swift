import GatewayTesting
import HTTPServer
import Jute
import Simulation

enum Operation: CaseIterable {
    case set, create, delete, protect, open, copy, move, rename, replace, `repeat`, export, `import`
    case rollback, undo

    static let weighted = allCases + [.set, .set, .set, .protect, .delete, .undo, .rollback]

    var needsACLs: Bool { self == .protect || self == .create }
}

extension Trial {
    /// - Returns: Whether it has succeeded.
    mutating func perform(_ operation: Operation) async throws -> Bool {
        let client = random.oneIn(4) ? random.pick([Client.owner, .team]) : .administrator
        let (key, path) = (places.key(&random), places.any(&random))
        let acl = "[\(random.pick(Protection.allCases).entries)]"
        switch operation {
        case .set:
            let request = Request(.put, "/v1/znodes\(key)?parents=true", newMark().text)
            return try await write(request, "set", as: client).isSuccess
        case .create:
            // Half of the time, the protected znode gets a value that was stored openly before.
            let isKnown = random.oneIn(2) && lastMarks[key].map(secrets[1].marks.contains) == false
            let mark = isKnown ? lastMarks[key] ?? newMark() : newMark()
            let body =
                #"{"operations":[{"op":"create","path":"\#(key)","text":"\#(mark.text)","parents":true,"acl":\#(acl)}]}"#
            return try await write(Request(.post, "/v1/transactions", body), "create", as: client)
                .isSuccess
        case .delete:
            let request = Request(.delete, "/v1/znodes\(path)?recursive=true")
            return try await write(request, "delete", as: client).isSuccess
        case .protect, .open:
            let stated = operation == .open ? "[\(Protection.open)]" : acl
            let request = Request(.put, "/v1/acl\(path)", stated)
            return try await write(request, "\(operation)", as: client, statesACL: true).isSuccess
        case .copy, .move: return try await copy(path, operation, as: client)
        case .rename, .replace, .repeat: return try await writeDocument(around: key, operation)
        case .export:
            let answer = await lone.send(Request(.get, "/v1/tree\(path)"), as: .administrator)
            guard answer.isSuccess else { return false }
            exports.append((path, answer.text))
            // A file is a copy.
            let part = znodes.filter { ($0.key + "/").hasPrefix(path + "/") }
            for index in secrets.indices {
                secrets[index].release(secrets[index].readable(in: part))
            }
            return true
        case .import:
            guard !exports.isEmpty, case let (path, lines) = random.pick(exports) else {
                return false
            }
            let inSteps = client == .administrator ? "&atomic=false" : ""
            let options = random.pick(["", "&prune", "&acl=inherit", "&acl=keep", inSteps])
            let target = "/v1/tree\(path)?onConflict=replace&parents\(options)"
            return try await write(Request(.put, target, lines, ifMatch: "*"), "import", as: client)
                .isSuccess
        case .rollback: return try await rollBack(path, as: client)
        case .undo:
            if transactions.isEmpty { return false }
            let (zxid, changesACL, _) = moment()
            let request = Request(.post, "/v1/undo", #"{"zxid":"\#(zxid)"}"#)
            return try await write(request, "undo", as: client, statesACL: changesACL).isSuccess
        }
    }

    private mutating func newMark() -> Mark {
        nextMark += 1
        return 100 + nextMark
    }

    private mutating func copy(_ source: String, _ operation: Operation, as client: Client)
        async throws -> Bool
    {
        let kind = places.folders.contains(source) ? places.folders : places.keys + [places.hotKey]
        let allowed = kind.filter { hasACLs || $0.hasPrefix(places.top) }
        let hidden = allowed.filter { path in
            znodes[path] == nil
                && znodes[path.folder].map { !Client.owner.mayRead(path, $0.acl) } == true
        }
        let destination = random.pick(hidden.isEmpty || random.oneIn(2) ? allowed : hidden)
        let rule = random.pick([nil, nil, "inherit", "inherit", "keep"])
        let body =
            #"{"from":"\#(source)","to":"\#(destination)","move":\#(operation == .move)"#
            + (rule.map { #","acl":"\#($0)"}"# } ?? "}")
        return try await write(
            Request(.post, "/v1/copies", body), "\(operation)", as: client,
            statesACL: rule == "keep"
        ).isSuccess
    }

    /// An administrator moves or repeats a key's value within its document.
    private mutating func writeDocument(around key: String, _ operation: Operation) async throws
        -> Bool
    {
        let other = key.folder + (key.name == "k" ? "/j" : "/k")
        guard var mark = znodes[key]?.mark else { return false }
        if operation == .replace {
            // A renamed secret's new value is secret too.
            guard znodes[other] == nil, let old = znodes[key] else { return false }
            mark = newMark()
            for index in secrets.indices where !Client.owner.mayRead(key, old.acl) {
                if !secrets[index].watcher.mayRead(key, old.acl) { secrets[index].add(mark) }
            }
        }
        let deletion = operation == .repeat ? "" : #""\#(key.name)":null,"#
        let body = #"{\#(deletion)"\#(other.name)":"\#(mark.text)"}"#
        let request = Request(.patch, "/v1/documents\(key.folder)", body)
        return try await write(request, "\(operation) in a document", as: .administrator).isSuccess
    }

    private mutating func rollBack(_ path: String, as client: Client) async throws -> Bool {
        let (restoresACL, isAtomic) = (random.oneIn(3), !random.oneIn(4))
        let members =
            #""path":"\#(path)","to":"\#(moment().zxid)","restoreAcl":\#(restoresACL),"atomic":\#(isAtomic)"#
        let name = restoresACL ? "rollback with ACLs" : "rollback"
        let dryRun = Request(.post, "/v1/rollbacks", #"{\#(members),"dryRun":true}"#)
        guard let tag = try await write(dryRun, name, as: client).tag else { return false }
        let request = Request(.post, "/v1/rollbacks", "{\(members)}", ifMatch: tag)
        return try await write(request, name, as: client, statesACL: restoresACL).isSuccess
    }
}
