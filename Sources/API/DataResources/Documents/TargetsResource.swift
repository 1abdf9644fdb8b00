package import APITypes
import Access
import Basics
import Edits
import JSON
import Jute
import Node
package import Pipeline
import Replica
import Text
import ZnodeTree

/// `GET /v1/targets/{path}`: the registrations in a folder, for Prometheus' `http_sd_configs`.
package struct TargetsResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness

    package func readTargets(_ call: Call) throws(Problem) -> Reply {
        try SystemPath.requireOrdinary(call.path)
        return try freshness.whenFresh(call) { () throws(Problem) in
            let tree = node.served.view()
            let list = try TargetList(call.path, in: tree, for: call.credentials)
            return .now(call.response(zxid: tree.lastApplied, list.body))
        }
    }
}

/// Finds the targets that a client may read. Several teams share a folder of services, so what is
/// hidden, too deep or too large for a registration is left out, and does not fail the list.
private struct TargetList {
    private(set) var body: [UInt8] = []
    private let tree: DataTree
    private var access: ReadAccess
    /// What was looked at.
    private var (znodes, bytes): (Int, Int) = (0, 0)

    init(_ path: ZnodePath, in tree: DataTree, for credentials: Credentials) throws(Problem) {
        self.tree = tree
        access = ReadAccess(credentials)
        guard access.allows(tree.acl(of: path) ?? []) else { throw .hiddenPart(of: path) }
        var json = JSONWriter()
        // After an error, Prometheus would keep the targets of a folder that is gone.
        json.array { json in
            if let top = tree.find(path) { write(below: top, level: 1, to: &json) }
        }
        guard isWithinLimits(json) else { throw Problem(.documentTooLarge, path: path) }
        body = json.bytes + [0x0A]
    }

    private func isWithinLimits(_ json: JSONWriter) -> Bool {
        znodes <= Document.maxZnodes && max(bytes, json.bytes.count) <= Document.maxBytes
    }

    private mutating func write(below folder: ZnodeID, level: Int, to json: inout JSONWriter) {
        tree.forEachNonSystemChild(of: folder) { child in
            znodes += 1
            // A candidate of an election is usually registered too, and would be scraped twice.
            let isSkipped = level > 1 && tree.isLockEntry(child)
            guard !isSkipped, access.allows(tree.acl(of: child)) else {
                return isWithinLimits(json)
            }
            let stat = tree.stat(of: child)
            if stat.numChildren > 0 {
                if level < Document.maxDepth { write(below: child, level: level + 1, to: &json) }
            } else if stat.dataLength <= InlineWork.bytes {
                bytes += Int(stat.dataLength)
                write(child, in: folder, to: &json)
            }
            return isWithinLimits(json)
        }
    }

    private func write(_ leaf: ZnodeID, in folder: ZnodeID, to json: inout JSONWriter) {
        guard let target = ServiceRegistration(tree.data(of: leaf) ?? []) else { return }
        json.object { json in
            json.member("targets", [target.address])
            json.object("labels") { json in
                json.member("__scheme__", ifPresent: target.scheme)
                json.member("__meta_aviary_path", tree.path(of: leaf))
                json.member("__meta_aviary_service", utf8: tree.name(of: folder))
                json.member("__meta_aviary_name", utf8: tree.name(of: leaf))
                for (name, value) in target.labels {
                    json.key(text: "__meta_aviary_label_" + name)
                    json.string(utf8: value)
                }
            }
        }
    }
}

/// The value of a registration: `host:port`, a URL, or JSON as Curator and Nerve write it.
private struct ServiceRegistration {
    private(set) var address: String
    private(set) var scheme: String?
    private(set) var labels: [(name: String, value: [UInt8])] = []

    init?(_ value: [UInt8]) {
        // A value that is not JSON is an address.
        if case .object(let object)? = try? JSONParser.parse(value) {
            guard let host = (object["address"] ?? object["host"])?.text else { return nil }
            let port = object["port"].flatMap { $0.text ?? $0.integer.map(String.init) }
            address =
                port.map {
                    host.contains(":") && !host.hasPrefix("[") ? "[\(host)]:\($0)" : "\(host):\($0)"
                } ?? host
            if case .object(let stated)? = object["labels"] {
                labels = stated.members.compactMap(Self.label)
            }
        } else {
            address = String(ascii: value)?.trimmed ?? ""
        }
        for (name, port) in [("http", 80), ("https", 443)] where address.hasPrefix(name + "://") {
            (scheme, address) = (
                name, String(address.dropFirst(name.count + 3).prefix { $0 != "/" })
            )
            if !Self.isHostAndPort(address) { address += ":\(port)" }
        }
        guard Self.isHostAndPort(address) else { return nil }
    }

    private static func isHostAndPort(_ text: String) -> Bool {
        guard let (_, ports) = HostPort.split(text[...]) else { return false }
        return ports.count == 1 && UInt16(ports[0]) != nil
    }

    /// One invalid name would make Prometheus refuse the whole list.
    private static func label(_ member: JSONObject.Member) -> (String, [UInt8])? {
        guard case .string(let value) = member.value else { return nil }
        let name = member.key.map {
            isDigit($0) || 0x61...0x7A ~= lowercased($0) ? $0 : UInt8(ascii: "_")
        }
        return (String(decoding: name, as: UTF8.self), value)
    }
}
