package import Jute

/// The limit for one znode, whichever request writes it.
package enum ZnodeSize {
    /// The largest size of a znode's value, path and ACL together, in bytes.
    package static let maxBytes = 1_047_552

    /// Refuses a znode that is too large for ZooKeeper's own clients.
    ///
    /// - Parameters:
    ///   - path: The path of the znode.
    ///   - data: Its value.
    ///   - acl: Its ACL; nil for the default.
    ///   - extra: By how much `jute.maxbuffer` exceeds its default.
    /// - Throws: `too-large`.
    package static func check(_ path: ZnodePath, data: [UInt8], acl: [ACL]?, extra: Int = 0)
        throws(Problem)
    {
        let maxBytes = maxBytes + extra
        let bytes = path.bytes.count + data.count + (acl ?? ACL.open).sizeBytes
        guard bytes > maxBytes else { return }
        throw Problem(.tooLarge, path: path, members: ["bytes": bytes, "limit": maxBytes])
    }
}
