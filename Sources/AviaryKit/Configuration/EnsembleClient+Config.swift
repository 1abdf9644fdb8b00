extension EnsembleClient {
    public func config<Value: Decodable & Sendable>(
        _ path: String, default fallback: Value, values: DocumentValue.Form = .text,
        cache: String? = nil
    ) throws(AviaryError) -> AviaryConfig<Value> {
        try config(path, default: fallback, values: values, cache: cache) { (value: Value) in value
        }
    }

    public func config<Document: Decodable & Sendable, Value: Sendable>(
        _ path: String, default fallback: Value, values: DocumentValue.Form = .text,
        cache: String? = nil,
        decode: @escaping @Sendable (Document) throws -> Value
    ) throws(AviaryError) -> AviaryConfig<Value> {
        AviaryConfig(
            try ConfigFollower(self, path, fallback, values, cache: cache) {
                try decode($0.decoded(as: Document.self, values))
            })
    }
}
