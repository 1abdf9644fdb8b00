package import APITypes
import Access
import HTTPServer
import JSON
import Jute
package import Replica

/// The body of `POST /v1/transactions`.
package struct TransactionRequest: Sendable {
    package enum Kind: String, Sendable {
        case check, create, set, put, delete

        var successStatus: Int {
            switch self {
            case .check, .set, .put: 200
            case .create: 201
            case .delete: 204
            }
        }
    }

    package private(set) var kinds: [Kind] = []
    package private(set) var steps: [TransactionStep] = []
    /// The transaction has at least this many bytes.
    private(set) var bytes = 0

    private let call: Call

    /// Reads the operations from the body of a request, and reserves memory for the answer.
    ///
    /// - Throws: `bad-request`, `bad-path`, `bad-acl`, `bad-session`, `too-large`,
    ///   `transaction-too-large`, `overloaded`, and `forbidden` for the system's znodes.
    package init(_ call: Call) throws(Problem) {
        self.call = call
        guard case .object(let object) = try JSONValue(body: call.request.body),
            case .array(let operations)? = object["operations"], !operations.isEmpty
        else {
            throw Problem(
                .badRequest, #"The body must be {"operations":[…]} with at least one operation."#)
        }
        try object.checkNames(["operations"])
        for (index, operation) in operations.enumerated() {
            do throws(Problem) {
                try append(operation)
            } catch {
                var problem = error
                problem.members.append(("operationIndex", index))
                throw problem
            }
        }
        try checkSize()
        try resolveACLs()
        try reserveAnswer()
    }

    /// The answer can be twenty times larger than the request.
    private func reserveAnswer() throws(Problem) {
        let size = steps.reduce(0) {
            $0 + WriteReceipt.resultBytes + ($1.operation.path?.bytes.count ?? 0)
        }
        try call.reserveAnswer(bytes: size)
    }

    private mutating func append(_ value: JSONValue) throws(Problem) {
        guard case .object(let object) = value, let name = object["op"]?.text,
            let kind = Kind(rawValue: name), case .string(let pathBytes)? = object["path"]
        else {
            throw Problem(
                .badRequest,
                #"An operation must be {"op":"check"|"create"|"set"|"put"|"delete","path",…}."#)
        }
        let path = try ZnodePath.parse(pathBytes)
        try SystemPath.checkWritable(path, by: call)
        try call.credentials.require(kind == .check ? .read : .write, at: path)
        switch kind {
        case .create:
            try object.checkNames(
                ["op", "path", "text", "base64", "mode", "sequential", "acl", "ttl", "parents"])
            let sequential = try object.flag("sequential")
            // A number is appended to the name, so the new znode is beside `path`.
            if sequential { try call.credentials.require(.write, at: path.parent ?? .root) }
            let mode = try call.mode(
                object.mode(), ttl: object.lifetime("ttl"), sequential: sequential)
            let data = try object.data() ?? []
            let acl = try object["acl"].map(ACL.parseList)
            try ZnodeSize.check(path, data: data, acl: acl, extra: call.context.options.extraBytes)
            bytes += data.count
            let create = CreateOperation(
                path: path, data: data, acl: acl ?? ACL.open,
                mode: mode ?? .persistent(sequential: sequential))
            steps.append(TransactionStep(.create(create)))
            steps[steps.count - 1].copiesACL = acl == nil
        case .set, .put:
            try object.checkNames(
                Set(
                    ["op", "path", "text", "base64"]
                        + (kind == .set ? ["version", "ifMatch"] : ["parents", "acl"])))
            let data = try object.data() ?? []
            let acl = try object["acl"].map(ACL.parseList)
            try ZnodeSize.check(path, data: data, acl: acl, extra: call.context.options.extraBytes)
            bytes += data.count
            try append(object) { .setData(path: path, data: data, version: $0) }
            steps[steps.count - 1].acl = acl
        case .delete:
            try object.checkNames(["op", "path", "version", "ifMatch"])
            guard !path.isRoot else { throw Problem(.badRequest, "The root cannot be deleted.") }
            try append(object) { .delete(path: path, version: $0) }
        case .check:
            try object.checkNames(["op", "path", "version", "ifMatch", "text", "base64"])
            try append(object) { .check(path: path, version: $0) }
            steps[steps.count - 1].value = try object.data()
        }
        steps[steps.count - 1].isUpsert = kind == .put
        steps[steps.count - 1].createsParents = try object.flag("parents")
        bytes += path.bytes.count + 13
        kinds.append(kind)
    }

    /// Appends an operation on an existing znode, with its condition.
    private mutating func append(
        _ object: JSONObject, _ operation: (Int32) -> Operation
    ) throws(Problem) {
        let stated = (object["version"] ?? .integer(-1)).integer
        guard let version = stated.flatMap({ Int32(exactly: $0) }) else {
            throw Problem(.badRequest, "version must be a whole number of 32 bits.")
        }
        steps.append(TransactionStep(operation(version), try condition(object)))
    }

    private func condition(_ object: JSONObject) throws(Problem) -> Condition {
        guard let value = object["ifMatch"] else { return .none }
        guard case .string(let text) = value,
            let condition = try EntityTagCondition.parse([text[...]], in: call.ensemble)
        else { throw Problem(.badRequest, "ifMatch must be an entity tag as text, or *.") }
        return Condition(ifMatch: condition)
    }

    /// Replaces `auth` entries in ACLs by the client's identities.
    private mutating func resolveACLs() throws(Problem) {
        for index in steps.indices {
            if case .create(var create) = steps[index].operation {
                create.acl = try call.resolveACL(create.acl)
                steps[index].operation = .create(create)
                bytes += create.acl.sizeBytes
            } else if let acl = try steps[index].acl.map(call.resolveACL) {
                steps[index].acl = acl
                bytes += acl.sizeBytes
            }
            // Check the size again: an identity can be much longer than the `auth` entry that it
            // replaces.
            try checkSize()
        }
    }

    private func checkSize() throws(Problem) {
        if bytes <= juteMaximumLength + call.context.options.extraBytes { return }
        throw .transactionTooLarge(
            operations: steps.count, bytes: bytes, extra: call.context.options.extraBytes)
    }
}
