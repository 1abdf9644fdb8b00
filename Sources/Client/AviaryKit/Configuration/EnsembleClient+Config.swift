extension EnsembleClient {
    /// Follows a document in the background.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - fallback: The value until a document is loaded.
    ///   - values: The form of the leaves.
    ///   - cache: A file for the last good state, for a start without any node.
    ///   - fill: Takes missing keys from `fallback`, which must then be `Encodable`.
    /// - Returns: An object whose value never waits for the network.
    /// - Throws: `bad-path`.
    public func config<Value: Decodable & Sendable>(
        _ path: String, default fallback: Value, values: DocumentValue.Form? = nil,
        cache: String? = nil, fill: Bool = false
    ) throws(AviaryError) -> AviaryConfig<Value> {
        try config(path, default: fallback, values: values, cache: cache, fill: fill) {
            (value: Value) in value
        }
    }

    /// Follows a document in the background.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - fallback: The value until a document is loaded.
    ///   - values: The form of the leaves.
    ///   - cache: A file for the last good state, for a start without any node.
    ///   - fill: Takes missing keys from `fallback`, which must then be `Encodable`.
    ///   - decode: Checks or converts a document. If it throws, the last good value stays.
    /// - Returns: An object whose value never waits for the network.
    /// - Throws: `bad-path`.
    public func config<Document: Decodable & Sendable, Value: Sendable>(
        _ path: String, default fallback: Value, values: DocumentValue.Form? = nil,
        cache: String? = nil, fill: Bool = false,
        decode: @escaping @Sendable (Document) throws -> Value
    ) throws(AviaryError) -> AviaryConfig<Value> {
        let form = valueForm(values)
        let filling = fill ? try JSONTree(default: fallback) : nil
        return AviaryConfig(
            try ConfigFollower(
                client: withRandomNodeOrder(), path: path, fallback: fallback, values: form,
                cache: cache
            ) { tree in
                try decode(tree.fillingDefaults(from: filling).decoded(as: Document.self))
            })
    }
}
