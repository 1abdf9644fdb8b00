package import JSON

/// What a token says. Names and texts are compared byte for byte.
package struct Claims: Sendable {
    package let object: JSONObject

    /// Nil unless the bytes are a JSON object.
    init?(parsing bytes: [UInt8]) {
        guard case .object(let object)? = try? JSONParser.parse(bytes) else { return nil }
        self.object = object
    }

    /// Many issuers let a user enter any address, so `email` counts only if it is verified.
    subscript(name: String) -> JSONValue? {
        if name == "email", !has("email_verified", "true") { return nil }
        return object.members.first { $0.key.elementsEqual(name.utf8) }?.value
    }

    /// Whether a claim is this text, integer or boolean, or is a list that contains it.
    package func has(_ name: String, _ wanted: String) -> Bool {
        guard let claim = self[name] else { return false }
        return (claim.array ?? [claim]).contains { value in
            switch value {
            case .string(let bytes): bytes.elementsEqual(wanted.utf8)
            case .integer(let number): "\(number)" == wanted
            case .bool(let truth): "\(truth)" == wanted
            default: false
            }
        }
    }

    /// Nil unless the claim is a text that can be a name.
    func name(in claim: String) -> String? {
        self[claim]?.string.flatMap { text in
            text.isEmpty
                || text.unicodeScalars.contains { $0.properties.generalCategory == .control }
                ? nil : text
        }
    }

    /// A time in seconds since 1970, which may have a fraction.
    func time(_ name: String) -> Double? {
        switch self[name] {
        case .integer(let seconds): Double(seconds)
        case .number(let text): Double(text)
        default: nil
        }
    }
}
