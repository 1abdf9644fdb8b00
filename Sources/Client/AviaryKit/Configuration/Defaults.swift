// How a document relates to the default of its configuration object.

extension JSONTree {
    init(default value: Any) throws(AviaryError) {
        guard let value = value as? any Encodable else {
            throw AviaryError(.usage, "fill needs a default that is Encodable")
        }
        try self.init(Request.json(value))
    }

    /// Adds the default's keys that this document lacks, at every depth.
    func fillingDefaults(from fallback: JSONTree?) -> JSONTree {
        guard case .object(let own) = self, var missing = fallback?.members else { return self }
        let present = own.map {
            (
                name: $0.name,
                value: $0.value.fillingDefaults(from: missing.removeValue(forKey: $0.name))
            )
        }
        return .object(
            present + missing.map { (name: $0.key, value: $0.value) }.sorted { $0.name < $1.name })
    }
}
