extension EnsembleClient {
    /// Changes a znode with compare-and-set, and begins again if another client was faster.
    ///
    /// - Parameters:
    ///   - path: The znode. It is created if it is missing.
    ///   - fence: Writes only while this lock is held.
    ///   - change: Gets the text, or nil for a missing znode. It may run several times.
    /// - Returns: The text that was written.
    /// - Throws: The error of `change`, of the read or of the write; `usage` if the value is not UTF-8.
    @discardableResult
    public func update(
        _ path: String, fence: String? = nil, _ change: (String?) async throws -> String
    ) async throws -> String {
        var backoff = Backoff(step: .milliseconds(10))
        while true {
            let old = try await get(path)
            if let old, old.text == nil, !old.bytes.isEmpty {
                throw AviaryError(.usage, "\(path) is not text; use get, and set with ifMatch")
            }
            let new = try await change(old.map { $0.text ?? "" })
            let request = try Request(.PUT, "znodes", at: path, ["parents": "\(old == nil)"])
            if try await compareAndSwap(
                request.with(body: Array(new.utf8)), tag: old?.tag, fence: fence)
            {
                return new
            }
            try await Task.sleep(for: backoff.next())
        }
    }

    /// Like `update`, for a document. A number that keeps its value and place also keeps its text.
    ///
    /// - Parameters:
    ///   - path: The top of the subtree.
    ///   - type: The document's type. Znodes for which it has no field are deleted.
    ///   - values: The form of the leaves.
    ///   - fence: Writes only while this lock is held.
    ///   - change: Gets the document, or nil for a missing one. It may run several times.
    /// - Returns: The document that was written.
    /// - Throws: The error of `change`, of the read or of the write.
    @discardableResult
    public func updateDocument<Value: Codable>(
        _ path: String, as type: Value.Type,
        values: DocumentValue.Form? = nil,
        fence: String? = nil, _ change: (Value?) async throws -> Value
    ) async throws -> Value {
        let request = try Request(.PUT, "documents", at: path, ["values": formOfWrite(values)])
        var backoff = Backoff(step: .milliseconds(10))
        while true {
            let answer = try await read(Request(document: path, .exact))
            let old = try answer.map { try JSONTree($0.body) }
            try old?.requireDistinctNames()
            let new = try await change(old?.decoded(as: type))
            let json = try JSONTree(Request.json(new)).keepingNumbers(of: old).json
            if try await compareAndSwap(
                request.with(body: Array(json.utf8)), tag: answer?.requiredTag(), fence: fence)
            {
                return new
            }
            try await Task.sleep(for: backoff.next())
        }
    }

    /// `updateDocument(_:as:values:fence:_:)` for a `DocumentValue`.
    @discardableResult
    public func updateDocument(
        _ path: String, values: DocumentValue.Form? = nil, fence: String? = nil,
        _ change: (DocumentValue?) async throws -> DocumentValue
    ) async throws -> DocumentValue {
        try await updateDocument(path, as: DocumentValue.self, values: values, fence: fence, change)
    }

    /// False if the state no longer has this tag. Nil stands for a missing znode.
    private func compareAndSwap(_ request: Request, tag: String?, fence: String?)
        async throws(AviaryError) -> Bool
    {
        do {
            _ = try await write(
                request.with(header: "If-None-Match", tag == nil ? "*" : nil), tag: tag,
                fence: fence)
            return true
        } catch
            where ["precondition-failed", tag == nil ? "node-exists" : "no-node"].contains(
                error.code)
        {
            return false
        }
    }
}
