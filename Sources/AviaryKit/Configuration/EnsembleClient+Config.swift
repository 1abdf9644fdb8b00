extension EnsembleClient {
    /// Follows a document in the background.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - fallback: The value until a document is loaded.
    ///   - values: The form of the leaves.
    ///   - cache: A file for the last good state, for a start without any node.
    /// - Returns: An object whose value never waits for the network.
    /// - Throws: `bad-path`.
    public func config<Value: Decodable & Sendable>(
        _ path: String, default fallback: Value, values: DocumentValue.Form = .text,
        cache: String? = nil
    ) throws(AviaryError) -> AviaryConfig<Value> {
        try config(path, default: fallback, values: values, cache: cache) { (value: Value) in value
        }
    }

    /// Follows a document in the background.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - fallback: The value until a document is loaded.
    ///   - values: The form of the leaves.
    ///   - cache: A file for the last good state, for a start without any node.
    ///   - decode: Checks or converts a document. If it throws, the last good value stays.
    /// - Returns: An object whose value never waits for the network.
    /// - Throws: `bad-path`.
    public func config<Document: Decodable & Sendable, Value: Sendable>(
        _ path: String, default fallback: Value, values: DocumentValue.Form = .text,
        cache: String? = nil,
        decode: @escaping @Sendable (Document) throws -> Value
    ) throws(AviaryError) -> AviaryConfig<Value> {
        AviaryConfig(
            try ConfigFollower(spreading(), path, fallback, values, cache: cache) {
                try decode($0.decoded(as: Document.self, values))
            })
    }
}
