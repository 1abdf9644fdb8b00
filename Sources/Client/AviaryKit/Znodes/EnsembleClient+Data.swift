// A read with `local` needs no quorum, but may be a moment old. A write with `fence` is applied only
// while that lock is held.
extension EnsembleClient {
    /// Reads a znode.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - local: Needs no quorum, but the result may be a moment old.
    /// - Returns: Nil if it does not exist.
    /// - Throws: `unavailable`, or a refusal such as `denied`.
    public func get(_ path: String, local: Bool = false) async throws(AviaryError) -> Znode? {
        let consistency = Request.consistency(isLocal: local)
        let request = try Request(
            .GET, "znodes", at: path, ["raw": "true", "consistency": consistency])
        guard let answer = try await read(request) else { return nil }
        return try Znode(answer, at: path)
    }

    /// Lists the children of a znode.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - local: Needs no quorum, but the result may be a moment old.
    /// - Returns: All names, sorted; none if the znode does not exist.
    /// - Throws: `unavailable`, or a refusal such as `denied`.
    public func children(of path: String, local: Bool = false) async throws(AviaryError) -> [String]
    {
        struct Page: Decodable {
            let children: [String]
            let next: String?
        }
        var names: [String] = []
        var cursor: String?
        repeat {
            let request = try Request(
                .GET, "children", at: path,
                [
                    "consistency": Request.consistency(isLocal: local), "limit": "10000",
                    "cursor": cursor,
                ])
            let page = try await read(request)?.decoded(as: Page.self)
            names += page?.children ?? []
            cursor = page?.next
        } while cursor != nil
        return names
    }

    /// Creates or replaces a znode, and creates its parents. With a session, it is ephemeral.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - text: The value.
    ///   - bytes: A binary value, instead of `text`.
    ///   - ifMatch: The tag of the state that you have read, or `*` for any.
    ///   - fence: Writes only while this lock is held.
    ///   - session: Makes the znode an ephemeral of this session.
    ///   - acl: The ACL of new znodes.
    /// - Returns: The zxid and the path.
    /// - Throws: `precondition-failed`, or another error with the write's `outcome`.
    @discardableResult
    public func set(
        _ path: String, _ text: String = "", bytes: [UInt8]? = nil, ifMatch: String? = nil,
        fence: String? = nil,
        session: AviarySession? = nil, acl: [ACLEntry]? = nil
    ) async throws(AviaryError) -> ZnodeWrite {
        let request = try Request(
            .PUT, "znodes", at: path,
            ["parents": "\(ifMatch == nil)", "mode": session == nil ? nil : "ephemeral"]
        )
        .with(value: bytes ?? Array(text.utf8), acl: acl)
        return try await write(session?.own(request) ?? request, tag: ifMatch, fence: fence)
    }

    /// Like `set`, but fails with `node-exists`. `sequential` appends a number to the name.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - text: The value.
    ///   - bytes: A binary value, instead of `text`.
    ///   - sequential: Appends a rising number to the name.
    ///   - fence: Writes only while this lock is held.
    ///   - session: Makes the znode an ephemeral of this session.
    ///   - acl: The ACL of new znodes.
    /// - Returns: The zxid and the new path.
    /// - Throws: `node-exists`, or another error with the write's `outcome`.
    @discardableResult
    public func create(
        _ path: String, _ text: String = "", bytes: [UInt8]? = nil, sequential: Bool = false,
        fence: String? = nil,
        session: AviarySession? = nil, acl: [ACLEntry]? = nil
    ) async throws(AviaryError) -> ZnodeWrite {
        let slash = path.unicodeScalars.lastIndex(of: "/")
        let parent =
            slash.map { $0 == path.startIndex ? "/" : String(path.unicodeScalars[..<$0]) } ?? path
        let name = slash.map { String(path.unicodeScalars[$0...].dropFirst()) }
        let request = try Request(
            .POST, "znodes", at: parent,
            [
                "name": name, "parents": "true", "sequential": "\(sequential)",
                "mode": session == nil ? nil : "ephemeral",
            ]
        ).with(value: bytes ?? Array(text.utf8), acl: acl)
        return try await write(session?.own(request) ?? request, tag: nil, fence: fence)
    }

    /// Deletes a znode.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - recursive: Also deletes all descendants.
    ///   - ifMatch: The tag of the state that you have read, or `*` for any.
    ///   - fence: Writes only while this lock is held.
    /// - Returns: The zxid of the write.
    /// - Throws: `no-node`, `not-empty`, or another error with the write's `outcome`.
    @discardableResult
    public func delete(
        _ path: String, recursive: Bool = false, ifMatch: String? = nil, fence: String? = nil
    ) async throws(AviaryError) -> ZnodeWrite {
        try await write(
            Request(.DELETE, "znodes", at: path, ["recursive": "\(recursive)"]), tag: ifMatch,
            fence: fence)
    }

    /// Applies all operations, or none.
    ///
    /// - Parameters:
    ///   - operations: The steps, in order.
    ///   - fence: Writes only while this lock is held.
    /// - Returns: The zxid of the write.
    /// - Throws: The problem of the failed step, or another error with the write's `outcome`.
    @discardableResult
    public func transaction(_ operations: [ZnodeOperation], fence: String? = nil)
        async throws(AviaryError) -> ZnodeWrite
    {
        try await write(
            Request(.POST, "/v1/transactions").with(encoded: ["operations": operations]), tag: nil,
            fence: fence
        )
    }

    /// Reads a subtree as one value.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - type: The type to decode.
    ///   - values: The form of the leaves.
    ///   - local: Needs no quorum, but the result may be a moment old.
    /// - Returns: The value with its tag and zxid; nil if it does not exist.
    /// - Throws: `inexact-document` if Swift cannot tell two of its names apart; `other` if
    ///   it does not fit `type`; `unavailable`, or a refusal such as `denied`.
    public func getDocument<Value: Decodable>(
        _ path: String, as type: Value.Type = DocumentValue.self,
        values: DocumentValue.Form? = nil, local: Bool = false
    ) async throws(AviaryError) -> (value: Value, tag: String, zxid: String?)? {
        let values = valueForm(values)
        guard let answer = try await read(Request(document: path, values, isLocal: local)) else {
            return nil
        }
        let tree = try JSONTree(answer.body)
        try tree.requireDistinctNames()
        if values != .text { spellings.remember(tree, at: path) }
        return (try tree.decoded(as: type), answer.tag ?? "", answer.zxid)
    }

    /// Replaces a subtree. To delete znodes, it needs `ifMatch`.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - value: What other clients read.
    ///   - ifMatch: The tag of the state that you have read, or `*` for any.
    ///   - fence: Writes only while this lock is held.
    ///   - acl: The ACL of new znodes.
    ///   - values: The form of the leaves.
    /// - Returns: The zxid of the write.
    /// - Throws: `precondition-failed`, or another error with the write's `outcome`.
    @discardableResult
    public func putDocument(
        _ path: String, _ value: some Encodable, ifMatch: String? = nil, fence: String? = nil,
        acl: [ACLEntry]? = nil, values: DocumentValue.Form? = nil
    ) async throws(AviaryError) -> ZnodeWrite {
        try await write(
            Request(
                .PUT, "documents", at: path,
                ["acl": acl?.aclQueryValue(), "values": formOfWrite(values)]
            ).with(body: spellings.json(of: value, at: path)),
            tag: ifMatch, fence: fence)
    }

    /// Merges changes into a subtree; null deletes.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - changes: The members to change.
    ///   - ifMatch: The tag of the state that you have read, or `*` for any.
    ///   - fence: Writes only while this lock is held.
    ///   - acl: The ACL of new znodes.
    ///   - values: The form of the leaves.
    /// - Returns: The zxid of the write.
    /// - Throws: `precondition-failed`, or another error with the write's `outcome`.
    @discardableResult
    public func patchDocument(
        _ path: String, _ changes: some Encodable, ifMatch: String? = nil, fence: String? = nil,
        acl: [ACLEntry]? = nil, values: DocumentValue.Form? = nil
    ) async throws(AviaryError) -> ZnodeWrite {
        try await write(
            Request(
                .PATCH, "documents", at: path,
                ["acl": acl?.aclQueryValue(), "values": formOfWrite(values)]
            ).with(
                body: spellings.json(of: changes, at: path)), tag: ifMatch, fence: fence)
    }

    /// Nil if the znode does not exist.
    func read(_ request: Request, outlastsOutages: Bool = false) async throws(AviaryError)
        -> Answer?
    {
        do {
            return try await outlastsOutages ? sendUntilAnswered(request) : send(request)
        } catch  where error.knownCode == .noNode {
            return nil
        }
    }

    func write(_ request: Request, tag: String?, fence: String?)
        async throws(AviaryError) -> ZnodeWrite
    {
        struct Written: Decodable { let path: String? }
        if tag?.isEmpty == true || fence?.isEmpty == true {
            throw AviaryError(.usage, "ifMatch and fence must not be empty")
        }
        let answer = try await sendOnce(
            request.with(header: "If-Match", tag).with(header: "Aviary-Fence", fence))
        guard let zxid = answer.zxid else {
            throw AviaryError(.outcomeUnknown, "the answer has no zxid; is it from an Aviary node?")
        }
        return ZnodeWrite(
            zxid: zxid, path: answer.body.isEmpty ? nil : try answer.decoded(as: Written.self).path)
    }
}
