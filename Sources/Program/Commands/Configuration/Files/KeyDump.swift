import AviaryKit
import JSON

/// The keys of another store. Their slashes become levels.
struct KeyDump {
    private var entries: [(names: [[UInt8]], value: [UInt8])] = []
    private var budget = DocumentBudget()

    /// Reads the output of `consul kv export`.
    static func parseConsul(_ text: String) throws(AviaryError) -> ParsedSource {
        let wrong = AviaryError(.usage, "it is not the output of `consul kv export`")
        guard let items = try parse(text).array else { throw wrong }
        var dump = KeyDump()
        for item in items {
            guard case .string(let key)? = item["key"],
                let value = Base64.decode((item["value"]?.string ?? "").utf8)
            else { throw wrong }
            try dump.add(key, value)
        }
        let flagged = items.count { $0["flags"] ?? .integer(0) != .integer(0) }
        return try dump.parsedSource(
            flagged == 0 ? [] : ["the flags of \(flagged) keys are left out"])
    }

    /// Reads the output of `etcdctl get -w json`.
    static func parseEtcd(_ text: String) throws(AviaryError) -> ParsedSource {
        let (json, wrong) = (
            try parse(text), AviaryError(.usage, "it is not the output of `etcdctl get -w json`")
        )
        guard json["header"] != nil else { throw wrong }
        if json["more"] == .bool(true) {
            throw AviaryError(.usage, "the dump is incomplete; make it without --limit")
        }
        let items = json[all: "kvs"]
        if !items.isEmpty, items.allSatisfy({ $0["value"] == nil }) {
            throw AviaryError(.usage, "the dump has no values; make it without --keys-only")
        }
        var dump = KeyDump()
        var leased: [String] = []
        for item in items {
            guard let key = item["key"]?.string.flatMap({ Base64.decode($0.utf8) }),
                let value = Base64.decode((item["value"]?.string ?? "").utf8)
            else { throw wrong }
            if item["lease"] ?? .integer(0) == .integer(0) {
                try dump.add(key, value)
            } else {
                leased.append(oneLine(key))
            }
        }
        if dump.entries.isEmpty, !leased.isEmpty {
            throw AviaryError(
                .usage, "all keys of the dump have a lease, so only their clients can create them")
        }
        return try dump.parsedSource(
            leased.isEmpty
                ? []
                : [
                    "keys with a lease are left out; their clients create them again: \(shortList(leased))"
                ])
    }

    private static func parse(_ text: String) throws(AviaryError) -> JSONValue {
        do { return try JSONParser.parse(Array(text.utf8)) } catch {
            throw AviaryError(.usage, "\(error)")
        }
    }

    /// A slash at the start has no meaning, and one at the end marks a folder.
    private mutating func add(_ key: [UInt8], _ value: [UInt8]) throws(AviaryError) {
        guard key.withUnsafeBufferPointer(isValidUTF8) else {
            throw AviaryError(.usage, "the key \(oneLine(key)) is not UTF-8")
        }
        var names = key.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map(
            Array.init)
        if names.first == [] { names.removeFirst() }
        if names.last == [] { names.removeLast() }
        try budget.count(bytes: key.count + value.count, level: names.count)
        entries.append((names, value))
    }

    private func parsedSource(_ remarks: [String]) throws(AviaryError) -> ParsedSource {
        if entries.isEmpty { throw AviaryError(.usage, "the dump has no keys") }
        return ParsedSource(try Document(flat: entries), remarks: remarks)
    }
}

extension Document {
    /// The document with these values at these paths.
    init(flat entries: [(names: [[UInt8]], value: [UInt8])], level: Int = 0) throws(AviaryError) {
        let own = entries.filter { $0.names.count == level && !$0.value.isEmpty }
        guard own.count <= 1 else {
            throw AviaryError(
                .usage,
                "two keys would both be \(oneLine(Array(own[0].names.joined(separator: "/".utf8))))"
            )
        }
        let below = Dictionary(grouping: entries.filter { $0.names.count > level }) {
            $0.names[level]
        }
        guard level == 0 || !below.isEmpty else {
            self.init(spelledBy: own.first?.value ?? [])
            return
        }
        self.init(
            value: own.first?.value, kind: Document(asLiteral: own.first?.value ?? []).kind,
            children: try below.map { name, rest throws(AviaryError) in
                Child(name, try Document(flat: rest, level: level + 1))
            })
    }
}
