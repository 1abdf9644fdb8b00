package import Jute

/// The stat of a znode, in the form for clients.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Stat".
package struct Stat: Hashable, Sendable {
    package var czxid: Zxid
    package var mzxid: Zxid
    package var ctime: Int64
    package var mtime: Int64
    package var version: Int32
    /// The number of created and deleted children. It is computed from the stored number of created
    /// children.
    package var cversion: Int32
    package var aversion: Int32
    /// The session of an ephemeral; `.none` for all other znodes, including containers and TTLs.
    package var ephemeralOwner: SessionID
    package var dataLength: Int32
    package var numChildren: Int32
    package var pzxid: Zxid

    /// Reads the record Stat of the client protocol.
    package init(from reader: inout JuteReader) throws(JuteError) {
        czxid = try reader.readZxid()
        mzxid = try reader.readZxid()
        ctime = try reader.readLong()
        mtime = try reader.readLong()
        version = try reader.readInt()
        cversion = try reader.readInt()
        aversion = try reader.readInt()
        ephemeralOwner = try reader.readSessionID()
        dataLength = try reader.readInt()
        numChildren = try reader.readInt()
        pzxid = try reader.readZxid()
    }

    init(stored: StoredStat, mode: ZnodeMode, dataLength: Int32, numChildren: Int32) {
        czxid = Zxid(rawValue: stored.czxid)
        mzxid = Zxid(rawValue: stored.mzxid)
        ctime = stored.ctime
        mtime = stored.mtime
        version = stored.version
        cversion = 2 &* stored.cversion &- numChildren
        aversion = stored.aversion
        ephemeralOwner = if case .ephemeral(let session) = mode { session } else { .none }
        self.dataLength = max(0, dataLength)
        self.numChildren = numChildren
        pzxid = Zxid(rawValue: stored.pzxid)
    }

    /// Writes the record Stat of the client protocol.
    package func write(to writer: inout JuteWriter) {
        writer.write(sizeBytes: 68) { cursor in
            cursor.put(bigEndian: czxid.rawValue)
            cursor.put(bigEndian: mzxid.rawValue)
            cursor.put(bigEndian: ctime)
            cursor.put(bigEndian: mtime)
            cursor.put(bigEndian: version)
            cursor.put(bigEndian: cversion)
            cursor.put(bigEndian: aversion)
            cursor.put(bigEndian: ephemeralOwner.rawValue)
            cursor.put(bigEndian: dataLength)
            cursor.put(bigEndian: numChildren)
            cursor.put(bigEndian: pzxid.rawValue)
        }
    }
}
