package import JSON
package import TLS

/// An issuer's public key, as a JSON Web Key (RFC 7517).
package struct SigningKey: Hashable, Sendable, JSONWritable {
    package let id: String?
    package let key: PublicKey

    var algorithm: String { if case .rsa = key { "RS256" } else { "ES256" } }

    /// The usable keys of a key set. Issuers also publish keys for encryption and for other algorithms.
    package static func all(in set: JSONValue) -> [SigningKey] {
        set[all: "keys"].compactMap(SigningKey.init)
    }

    private init?(_ json: JSONValue) {
        // Some issuers pad their numbers.
        func number(_ name: StaticString) -> [UInt8] {
            Base64URL.decode((json[name]?.string ?? "").utf8.prefix { $0 != UInt8(ascii: "=") })
                ?? []
        }
        switch json["kty"]?.string {
        case "RSA":
            let modulus = Array(number("n").drop { $0 == 0 })
            let exponent = Array(number("e").drop { $0 == 0 })
            let bits = 8 * modulus.count - (modulus.first?.leadingZeroBitCount ?? 0)
            guard 2_048...8_192 ~= bits, 1...4 ~= exponent.count, exponent != [1],
                [modulus, exponent].allSatisfy({ $0.last?.isMultiple(of: 2) == false })
            else { return nil }
            key = .rsa(modulus: modulus, exponent: exponent)
        case "EC":
            guard json["crv"]?.string == "P-256", 1...32 ~= number("x").count,
                1...32 ~= number("y").count
            else { return nil }
            key = .p256(x: number("x"), y: number("y"))
        default:
            return nil
        }
        id = json["kid"]?.string
        guard [nil, .text("sig")].contains(json["use"]),
            [nil, .text(algorithm)].contains(json["alg"]),
            json["key_ops"] == nil || json[all: "key_ops"].contains(.text("verify"))
        else { return nil }
    }

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("kid", ifPresent: id)
            switch key {
            case .rsa(let modulus, let exponent):
                json.member("kty", "RSA")
                json.member("n", Base64URL.encode(modulus))
                json.member("e", Base64URL.encode(exponent))
            case .p256(let x, let y):
                json.member("kty", "EC")
                json.member("crv", "P-256")
                json.member("x", Base64URL.encode(x))
                json.member("y", Base64URL.encode(y))
            }
        }
    }
}
