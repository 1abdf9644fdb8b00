import JSON

/// Why a client command has failed: a line for the user, and an exit status for scripts.
package struct ClientFailure: Error, CustomStringConvertible {
    /// The numbers are high, so that they rarely collide with the status of a command that runs
    /// under a lock.
    enum Status: Int32 {
        case usage = 64
        case conflict = 65
        case notFound = 66
        /// Nothing was changed.
        case unavailable = 69
        case other = 70
        /// A write may or may not have happened.
        case outcomeUnknown = 74
        case lockBusy = 75
        case lockLost = 76
        case denied = 77
        /// As in a shell.
        case cannotRun = 127
    }

    static let help = """
        EXIT STATUS:
          0   done
          1   `diff` has found a difference
          64  wrong arguments
          65  conflict: the znode exists, has children, or has another version
          66  the znode does not exist
          69  no node could serve the request; nothing was changed
          70  another error
          74  the write may or may not have happened
          75  another client holds the lock
          76  the lock was lost
          77  missing or wrong credentials
          127 the command cannot be started
        """

    var status: Status
    package var description: String
    /// The code of the node's problem document; nil if no node has answered.
    package var code: String?
    /// Whether nothing was changed, and the same request may succeed later.
    var isTemporary = false
    /// Whether a node has accepted the connection.
    var hasReachedNode = false
    /// Whether a node may have applied the request, or may still apply it.
    var mayBeApplied = false

    init(_ status: Status, _ description: String) {
        self.status = status
        self.description = description
    }

    /// Whether a request may succeed later without any help.
    package var mayPass: Bool { status == .unavailable || code == "would-lose-quorum" }

    /// Reads the problem document of an answer.
    init(_ answer: Answer, from endpoint: Endpoint) {
        guard let problem = try? JSONParser.parse(answer.body), let code = problem["code"]?.text
        else {
            // Probably a proxy has answered. It does not know what the node has done.
            self.init(
                answer.status >= 500 ? .outcomeUnknown : .other,
                "\(endpoint) has answered with the status \(answer.status); "
                    + (answer.status >= 502
                        ? "it may be a proxy that finds no node with a leader"
                        : "is it an Aviary node?"))
            mayBeApplied = status == .outcomeUnknown
            return
        }
        let outcome = problem["outcome"]?.text
        let status: Status =
            switch (code, answer.status) {
            case _ where outcome == "unknown": .outcomeUnknown
            case ("held", _): .lockBusy
            case ("fence-lost", _), ("session-expired", _): .lockLost
            case (_, 400): .usage
            case (_, 401), (_, 403): .denied
            case (_, 404): .notFound
            case (_, 409), (_, 412): .conflict
            case (_, 429), (_, 503): .unavailable
            default: .other
            }
        let path = problem["path"]?.string.map { $0 + ": " } ?? ""
        self.init(status, "\(path)\(Self.explanation(of: problem, code)) (\(code))")
        self.code = code
        hasReachedNode = true
        mayBeApplied = outcome != "not-applied"
        isTemporary =
            outcome == "not-applied" && problem["retryable"] == .bool(true) && status != .lockBusy
    }

    /// The node's own text, unless it speaks of HTTP.
    private static func explanation(of problem: JSONValue, _ code: String) -> String {
        let detail = problem["detail"]?.string ?? ""
        switch (code, problem["stat"]?["version"]?.integer) {
        case ("not-empty", _): return "The znode has children; -r deletes them too."
        case ("no-parent", _): return detail.replacing("?parents=true", with: "--parents")
        case ("precondition-failed", let version?):
            return "The znode exists with the version \(version)."
        case ("unauthenticated", _):
            return """
                \(detail) Use --cert, --token TOKEN or --token @FILE. The administrator's token is in \
                the file admin-token, in the node's data directory.
                """
        default: return detail
        }
    }
}

extension JSONValue {
    /// The text of a string; nil for anything else.
    var string: String? {
        if case .string(let utf8) = self { String(decoding: utf8, as: UTF8.self) } else { nil }
    }

    /// A string or a number as a cell of a table; a dash for anything else.
    subscript(cell name: StaticString) -> String {
        self[name]?.string ?? self[name]?.integer.map(String.init) ?? "-"
    }

    /// The elements of a member that is an array.
    subscript(all name: StaticString) -> [JSONValue] { self[name]?.array ?? [] }

    /// The value of a znode or of an event; nil if there is none.
    var znodeValue: [UInt8]? {
        if case .string(let text)? = self["text"] { return text }
        if case .string(let digits)? = self["base64"] { return Base64.decode(digits) }
        return nil
    }

    /// The value as JSON, on one line.
    var encoded: [UInt8] {
        var json = JSONWriter()
        write(to: &json)
        return json.bytes
    }

    /// The recursion is safe, because the parser limits the depth.
    private func write(to json: inout JSONWriter) {
        switch self {
        case .null: json.null()
        case .bool(let value): value.write(to: &json)
        case .integer(let value): value.write(to: &json)
        case .number(let text): json.verbatim(Array(text.utf8))
        case .string(let utf8): json.string(utf8: utf8)
        case .array(let values): json.array { for value in values { value.write(to: &$0) } }
        case .object(let object):
            json.object { json in
                for member in object.members {
                    json.key(text: String(decoding: member.key, as: UTF8.self))
                    member.value.write(to: &json)
                }
            }
        }
    }
}
