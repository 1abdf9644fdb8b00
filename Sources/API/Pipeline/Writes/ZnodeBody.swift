package import APITypes
package import HTTPServer
package import JSON
package import Jute
import Routes
import Text

/// The modes that a client can ask for.
package enum RequestedMode: String, CaseIterable, Sendable {
    case persistent
    case ephemeral
    case container
    case persistentWithTTL = "persistent-with-ttl"
}

/// The body of a write to `/v1/znodes`.
package struct ZnodeBody: Equatable, Sendable {
    package var data: [UInt8]
    package var acl: [ACL]?
    package var mode: RequestedMode?
    package var ttl: Duration?

    /// Reads the body of a request.
    ///
    /// Usually, the body is the znode's value. With a special content type, the body is an
    /// *envelope*: a JSON object with the value, and perhaps the ACL, the mode and the TTL.
    ///
    /// - Throws: `unsupported-encoding`, and `bad-request` or `bad-acl` for a bad envelope.
    package init(_ request: HTTPRequest) throws(Problem) {
        try ZnodeBody.checkEncoding(request.headers)
        guard !request.body.isEmpty, request.headers.announcesEnvelope else {
            data = request.body
            return
        }
        let object = try JSONObject(
            request.body, ["text", "base64", "acl", "mode", "ttl"],
            else: "An envelope must be a JSON object.")
        data = try object.data() ?? []
        acl = try object["acl"].map(ACL.parseList)
        mode = try object.mode()
        ttl = try object.lifetime("ttl")
    }

    /// Refuses a body that is compressed, a form, or only a part of a value.
    package static func checkEncoding(_ headers: HTTPHeaders) throws(Problem) {
        if headers.contains("Content-Encoding") { throw Problem(.unsupportedEncoding) }
        if isSame(headers.mediaType, as: "multipart/form-data") {
            throw Problem(
                .unsupportedEncoding,
                "This is a form, whose boundaries would be stored too. Send the value itself: with curl, use --data-binary in place of -F."
            )
        }
        if headers.contains("Content-Range") {
            throw Problem(.badRequest, "A value must be sent as a whole, without Content-Range.")
        }
    }
}

extension JSONObject {
    /// The bytes in `text` or `base64`; nil if both are missing.
    package func data() throws(Problem) -> [UInt8]? {
        switch (self["text"], self["base64"]) {
        case (nil, nil):
            return nil
        case (.string(let utf8), nil):
            return utf8
        case (nil, .string(let digits)):
            guard let data = Base64.decode(digits) else {
                throw Problem(.badRequest, "base64 must be padded base64 of RFC 4648.")
            }
            return data
        case (nil, _), (_, nil):
            throw Problem(.badRequest, "text and base64 must be strings.")
        default:
            throw Problem(.badRequest, "There must not be both text and base64.")
        }
    }

    package func mode() throws(Problem) -> RequestedMode? {
        guard let value = self["mode"] else { return nil }
        guard let text = value.text, let mode = RequestedMode(anyCase: text) else {
            let list = RequestedMode.allCases.map(\.rawValue).joined(separator: ", ")
            throw Problem(.badRequest, "mode must be one of \(list).")
        }
        return mode
    }

    /// How long something lives.
    package func lifetime(_ name: StaticString) throws(Problem) -> Duration? {
        guard let value = self[name] else { return nil }
        if let duration = value.text.flatMap({ Duration(lifetime: $0) }) { return duration }
        throw Problem(
            .badRequest, #"\#(name) must be a duration with a unit, such as "30s" or "500ms"."#)
    }
}

extension ACL {
    private static let permissionNames: [(name: String, permission: Permissions)] = [
        ("read", .read), ("write", .write), ("create", .create), ("delete", .delete),
        ("admin", .admin),
    ]

    package var permissionNames: [String] {
        ACL.permissionNames.filter { permissions.contains($0.permission) }.map(\.name)
    }

    /// Parses `[{"scheme","id","perms":[…]}]`. Does not check the schemes and ids.
    ///
    /// - Throws: `bad-acl` for any other form, and for an empty list.
    package static func parseList(_ value: JSONValue) throws(Problem) -> [ACL] {
        let form = #"An ACL must be a list of {"scheme","id","perms"} with at least one entry."#
        guard case .array(let entries) = value, !entries.isEmpty else {
            throw Problem(.badACL, form)
        }
        return try entries.map { entry throws(Problem) -> ACL in
            guard case .object(let object) = entry, let scheme = object["scheme"]?.text,
                case .string(let id)? = object["id"], case .array(let names) = object["perms"],
                object.members.count == 3
            else { throw Problem(.badACL, form) }
            var permissions = Permissions()
            for name in names {
                guard let found = permissionNames.first(where: { $0.name == name.text }) else {
                    throw Problem(.badACL, "perms can be read, write, create, delete and admin.")
                }
                permissions.insert(found.permission)
            }
            return ACL(
                permissions, Identity(scheme: scheme, id: String(decoding: id, as: UTF8.self)))
        }
    }
}

extension ACL: JSONWritable {
    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("scheme", identity.scheme)
            json.member("id", identity.id)
            json.member("perms", permissionNames)
        }
    }
}
