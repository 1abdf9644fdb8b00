import APITypes
import Access
import Basics
import HTTPServer
import Jute
import Replica
import Routes
import TLS

// These hashes are stored, and members of different versions compare them. They must not change.

extension IdempotencyKey {
    /// Reads a client's key. It may be in quotes, as in the IETF's draft of the header.
    ///
    /// - Throws: `bad-request`.
    init(text: ArraySlice<UInt8>, of credentials: Credentials) throws(Problem) {
        let quote = UInt8(ascii: "\"")
        let isQuoted = text.count >= 2 && text.first == quote && text.last == quote
        let (key, slotWrite) = SlotWrite.split(isQuoted ? text.dropFirst().dropLast() : text)
        guard (1...255).contains(key.count), key.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw Problem(
                .badRequest,
                """
                An idempotency key has 1 to 255 ASCII characters, and no spaces. The write of a slot \
                is the key, a number from 1, and 16 hex digits, with a space between them.
                """)
        }
        self.init(key, owner: credentials.keyOwner, slotWrite: slotWrite)
    }

    /// Reads the header `Idempotency-Key`; nil if it is missing.
    static func parse(_ headers: HTTPHeaders, _ credentials: Credentials) throws(Problem) -> Self? {
        guard let value = headers["Idempotency-Key"] else { return nil }
        guard !headers.isRepeated("Idempotency-Key") else {
            throw Problem(.badRequest, "A request can have only one Idempotency-Key.")
        }
        return try Self(text: value, of: credentials)
    }
}

extension IdempotencyKey.SlotWrite {
    /// Splits `KEY NUMBER NONCE`. Any other text is returned whole.
    fileprivate static func split(_ text: ArraySlice<UInt8>) -> (key: ArraySlice<UInt8>, Self?) {
        let space = UInt8(ascii: " ")
        guard let first = text.firstIndex(of: space), let last = text.lastIndex(of: space),
            first < last
        else { return (text, nil) }
        let digits = text[(first + 1)..<last]
        let hexDigits = text[(last + 1)...]
        guard digits.count <= 9, digits.allSatisfy(isDigit), hexDigits.count == 16 else {
            return (text, nil)
        }
        let number = digits.reduce(0) { 10 * $0 + Int32($1 - UInt8(ascii: "0")) }
        var nonce: UInt64 = 0
        for digit in hexDigits {
            guard let value = hexValue(digit) else { return (text, nil) }
            nonce = nonce << 4 | UInt64(value)
        }
        guard numbers.contains(number) else { return (text, nil) }
        return (text[..<first], Self(number: number, nonce: nonce))
    }
}

extension Credentials {
    /// To whom this client's keys belong. The address is left out, because a copy of a write may
    /// come from another one.
    var keyOwner: Digest {
        if let knownKeyOwner { return knownKeyOwner }
        let passwords = identities.filter { $0.scheme == "digest" }
            .map { Array($0.id.utf8) }.sorted { $0.precede($1) }
        var hash = SHA256()
        for part in [Array((principal?.issued?.owner ?? principal?.name ?? "").utf8)] + passwords {
            hash.update(part: part)
        }
        return .sha256(Array(hash.finish().bytes.prefix(16)))
    }
}

extension Call {
    /// A hash of all parts of a write that determine its effect.
    var fingerprint: [UInt8] {
        let path = if case .path(let path) = match.target { path.bytes } else { [UInt8]() }
        let (address, isEnvelope) = (
            match.resource.address, headers.announcesEnvelope
        )
        let session = session.map { Array("\($0)".utf8) } ?? []
        let fence = fence?.path.bytes ?? []
        let ifMatch = joinedHeaderValues(headers.values("If-Match"))
        let ifNoneMatch = joinedHeaderValues(headers.values("If-None-Match"))
        let parameters = query.canonical(without: "timeout")
        let envelope: StaticString = isEnvelope ? " true" : " false"
        let operationBytes =
            method.rawValue.utf8.count + 1 + address.utf8.count + envelope.utf8CodeUnitCount
        // Each of the seven fixed parts has its length in front.
        var size = 7 * ByteCursor.maxLengthBytes + operationBytes + path.count + request.body.count
        size += session.count + fence.count + ifMatch.count + ifNoneMatch.count
        for parameter in parameters { size += ByteCursor.maxLengthBytes + parameter.count }
        // This is the text of `SHA256.update(part:)`. It is cheaper to hash in one piece.
        let parts = [UInt8](reserving: size) { text in
            text.put(length: operationBytes)
            text.put(utf8: method.rawValue)
            text.put(" ")
            text.put(utf8: address)
            text.put(envelope)
            text.put(part: path)
            text.put(part: session)
            text.put(part: fence)
            text.put(part: request.body)
            text.put(part: ifMatch)
            text.put(part: ifNoneMatch)
            for parameter in parameters { text.put(part: parameter) }
        }
        var hash = bulkSHA256(parts) ?? Digest.sha256(parts).bytes
        hash.removeLast(16)
        return hash
    }

    private func joinedHeaderValues(_ values: [ArraySlice<UInt8>]) -> [UInt8] {
        values.isEmpty ? [] : Array(values.joined(separator: ",".utf8))
    }
}

extension ByteCursor {
    fileprivate static let maxLengthBytes: Int = 21

    fileprivate mutating func put(length: Int) {
        put(decimal: Int64(length))
        put(":")
    }

    fileprivate mutating func put(part: [UInt8]) {
        put(length: part.count)
        if !part.isEmpty { put(bytes: part) }
    }
}
