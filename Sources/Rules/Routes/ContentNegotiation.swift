package import APITypes
import Basics
package import HTTPServer

/// The form in which a client gets a znode's value.
package enum Representation: Equatable, Sendable {
    /// A JSON object. The value is in `text` if it is valid UTF-8, otherwise in `base64`.
    case json
    /// A JSON object. The value is always in `base64`.
    case jsonBase64
    /// Only the bytes of the value. The stat is in header fields.
    case raw

    private enum Encoding: String, CaseIterable { case base64 }

    /// Chooses the form from `?raw`, `?encoding` and `Accept`.
    package init(headers: HTTPHeaders, query: Query) throws(Problem) {
        let encoding = try query.choice("encoding", Encoding.self)
        let isRaw = try query.isRaw()
        guard encoding == nil || !isRaw else {
            throw Problem(.badParameter, "raw and encoding cannot be combined.")
        }
        if encoding != nil {
            self = .jsonBase64
        } else if isRaw || AcceptHeader.prefersBytes(headers) {
            self = .raw
        } else {
            self = .json
        }
    }
}

/// The media types or the encodings that a client accepts.
package struct AcceptHeader: Sendable {
    private var ranges: [(type: ArraySlice<UInt8>, quality: Int)] = []

    package init(_ headers: HTTPHeaders, _ name: StaticString = "Accept") {
        for value in headers.values(name) {
            for range in value.split(separator: UInt8(ascii: ",")) {
                let parts = range.split(separator: UInt8(ascii: ";")).map(trimmed)
                guard let type = parts.first, !type.isEmpty else { continue }
                ranges.append((type, AcceptHeader.quality(parts.dropFirst())))
            }
        }
    }

    /// How much the client prefers a media type, in thousandths: the value of the parameter `q`, or
    /// 1000 if this parameter is missing or malformed.
    private static func quality(_ parameters: ArraySlice<ArraySlice<UInt8>>) -> Int {
        for parameter in parameters {
            guard let text = String(ascii: parameter)?.lowercased(), text.hasPrefix("q="),
                let value = Double(text.dropFirst(2))
            else { continue }
            return value.isFinite ? Int(max(0, min(1, value)) * 1000) : 1000
        }
        return 1000
    }

    /// How much the client prefers a media type, in thousandths. 0 if the client does not name the
    /// type. Wildcards are ignored.
    private func quality(of type: StaticString) -> Int {
        ranges.first { isSame($0.type, as: type) }?.quality ?? 0
    }

    /// Whether the client names the type itself. A wildcard such as `*/*` is not enough.
    package func listsExplicitly(_ type: StaticString) -> Bool {
        quality(of: type) > 0
    }

    /// Like `prefersBytes`, without parsing values that are too short for that type, such as curl's.
    static func prefersBytes(_ headers: HTTPHeaders) -> Bool {
        headers.has("Accept", withAtLeast: 24) && AcceptHeader(headers).prefersBytes
    }

    /// Whether the client prefers the plain bytes. The default is JSON.
    package var prefersBytes: Bool {
        quality(of: "application/octet-stream") > quality(of: "application/json")
    }
}

extension HTTPHeaders {
    /// `Content-Type` without its parameters.
    package var mediaType: ArraySlice<UInt8> {
        self["Content-Type"].map { trimmed($0.prefix { $0 != UInt8(ascii: ";") }) } ?? []
    }

    /// Whether the body is a znode's value together with its attributes, in JSON.
    package var announcesEnvelope: Bool {
        isSame(mediaType, as: "application/vnd.aviary.znode+json")
    }
}
