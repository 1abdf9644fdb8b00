package import APITypes
package import HTTPServer
import JSON
import Jute
package import ZnodeTree

/// A znode's stat and its mode. ZooKeeper's stat does not contain the mode.
package struct ZnodeState: JSONWritable, Sendable {
    package var stat: Stat
    var mode: ZnodeMode

    package init(_ attributes: ZnodeAttributes) {
        stat = attributes.stat
        mode = attributes.mode
    }

    package init(_ znode: ZnodeID, in tree: borrowing DataTree) {
        stat = tree.stat(of: znode)
        mode = tree.mode(of: znode)
    }

    package var tag: EntityTag {
        .znode(mzxid: stat.mzxid, pzxid: stat.pzxid, aversion: tagVersion)
    }
    package var rawTag: EntityTag { .raw(mzxid: stat.mzxid) }
    package var childrenTag: EntityTag {
        .children(pzxid: stat.pzxid, mzxid: stat.mzxid, aversion: tagVersion)
    }
    /// Both numbers only grow until a deletion changes `pzxid`, so their sum tells states apart.
    private var tagVersion: Int32 { stat.aversion &+ (stat.hasCounterEnded ? stat.numChildren : 0) }
    package var aclTag: EntityTag { .acl(czxid: stat.czxid, aversion: stat.aversion) }

    package var modeName: StaticString {
        switch mode {
        case .persistent: "persistent"
        case .ephemeral: "ephemeral"
        case .container: "container"
        case .ttl: "persistent-with-ttl"
        }
    }

    package var ttl: Int64? {
        if case .ttl(let milliseconds) = mode { milliseconds } else { nil }
    }

    func write(to json: inout JSONWriter) {
        // Almost every answer has a stat, so it is written in one piece.
        json.verbatim(reserving: 368) { text in
            @inline(__always) func number(_ before: StaticString, _ value: some BinaryInteger) {
                text.put(before)
                text.put(decimal: Int64(value))
            }
            @inline(__always) func id(_ before: StaticString, _ value: Int64) {
                text.put(before)
                text.put(bigEndian: UInt8(ascii: "\""))
                text.put(hexadecimal: UInt64(bitPattern: value))
                text.put(bigEndian: UInt8(ascii: "\""))
            }
            id(#"{"czxid":"#, stat.czxid.rawValue)
            id(#","mzxid":"#, stat.mzxid.rawValue)
            id(#","pzxid":"#, stat.pzxid.rawValue)
            number(#","ctime":"#, stat.ctime)
            number(#","mtime":"#, stat.mtime)
            number(#","version":"#, stat.version)
            number(#","cversion":"#, stat.cversion)
            number(#","aversion":"#, stat.aversion)
            text.put(#","ephemeralOwner":"#)
            stat.ephemeralOwner == .none ? text.put("null") : id("", stat.ephemeralOwner.rawValue)
            number(#","dataLength":"#, stat.dataLength)
            number(#","numChildren":"#, stat.numChildren)
            text.put(#","mode":""#)
            text.put(modeName)
            text.put(#"","ttlMs":"#)
            if let ttl { text.put(decimal: ttl) } else { text.put("null") }
            text.put(bigEndian: UInt8(ascii: "}"))
        }
    }

    /// Writes the stat as header fields, for answers without JSON.
    package func write(to headers: inout HTTPResponseHeaders) {
        @inline(__always) func number(_ name: StaticString, _ value: some BinaryInteger) {
            headers.add(name, atMost: 20) { $0.put(decimal: Int64(value)) }
        }
        @inline(__always) func id(_ name: StaticString, _ value: Int64) {
            headers.add(name, atMost: 16) { $0.put(hexadecimal: UInt64(bitPattern: value)) }
        }
        id("Aviary-Stat-Czxid", stat.czxid.rawValue)
        id("Aviary-Stat-Mzxid", stat.mzxid.rawValue)
        id("Aviary-Stat-Pzxid", stat.pzxid.rawValue)
        number("Aviary-Stat-Ctime", stat.ctime)
        number("Aviary-Stat-Mtime", stat.mtime)
        number("Aviary-Stat-Version", stat.version)
        number("Aviary-Stat-Cversion", stat.cversion)
        number("Aviary-Stat-Aversion", stat.aversion)
        if stat.ephemeralOwner != .none {
            id("Aviary-Stat-Ephemeral-Owner", stat.ephemeralOwner.rawValue)
        }
        number("Aviary-Stat-Data-Length", stat.dataLength)
        number("Aviary-Stat-Num-Children", stat.numChildren)
        headers.add("Aviary-Stat-Mode", modeName)
        if let ttl { number("Aviary-Stat-Ttl-Ms", ttl) }
    }
}

extension JSONWriter {
    /// Writes a znode's value, and marks the note of a document.
    package mutating func data(_ data: [UInt8]) {
        data.withUnsafeBufferPointer { self.data($0, forcingBase64: false) }
    }

    package mutating func data(_ data: UnsafeBufferPointer<UInt8>, forcingBase64: Bool) {
        textOrBase64(data, forcingBase64: forcingBase64)
        if DocumentNote.isNote(UnsafeRawBufferPointer(data)) { member("note", true) }
    }

    /// Writes `text` if the bytes are valid UTF-8, otherwise `base64`.
    package mutating func textOrBase64(
        _ data: UnsafeBufferPointer<UInt8>, forcingBase64: Bool = false
    ) {
        if !forcingBase64, data.isEmpty || isValidUTF8(data) {
            key("text")
            string(utf8: data)
        } else {
            key("base64")
            base64(Array(data))
        }
    }

    /// How many bytes a value grows by when `data(_:)` writes it.
    package static func growth(ofData data: [UInt8]) -> Int {
        guard data.withUnsafeBufferPointer({ $0.isEmpty || isValidUTF8($0) }) else {
            return data.count / 3
        }
        return data.reduce(0) { sum, byte in
            switch Unicode.Scalar(byte) {
            case "\n", "\r", "\t", "\"", "\\": sum + 1
            default: byte < 0x20 ? sum + 5 : sum
            }
        }
    }
}
