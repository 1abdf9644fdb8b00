import Basics
package import Jute

/// The paths of quotas. A subtree has a quota if there is a znode `zookeeper_limits` for it below
/// `/zookeeper/quota`.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Quotas".
package enum Quotas {
    static let prefix = SystemPath.quota.bytes
    static let limitsName = Array("zookeeper_limits".utf8)
    static let statsName = Array("zookeeper_stats".utf8)

    /// The path of the subtree that a quota applies to; empty for the root, nil outside of
    /// `/zookeeper/quota`. `parent` is the path of the znode above `zookeeper_limits` or
    /// `zookeeper_stats`.
    static func subtreePath(ofParent parent: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard parent.starts(with: prefix) else { return nil }
        let rest = parent.dropFirst(prefix.count)
        return rest.isEmpty || rest.first == UInt8(ascii: "/") ? rest : nil
    }

    /// Whether the znode is a `zookeeper_stats`. When such a znode is created, all znodes that the
    /// quota applies to are counted.
    static func isStatsZnode(_ path: ZnodePath) -> Bool {
        path.name.elementsEqual(statsName) && path.bytes.starts(with: prefix)
    }

    /// Whether a name in the path is also the name of one of a quota's znodes.
    package static func hasReservedName(_ path: ZnodePath) -> Bool {
        path.bytes.split(separator: UInt8(ascii: "/")).contains {
            $0.elementsEqual(limitsName) || $0.elementsEqual(statsName)
        }
    }

    /// Whether a ZooKeeper server would end, and never start again, if this znode had these data.
    /// It fails on a quota for the root, and on a quota's text that it cannot read.
    package static func crashesZooKeeper(_ path: ZnodePath, _ data: [UInt8]?) -> Bool {
        guard path.bytes.starts(with: prefix),
            path.name.elementsEqual(limitsName) || path.name.elementsEqual(statsName)
        else { return false }
        guard path.parent != SystemPath.quota, let data, QuotaValues(text: data) != nil else {
            return true
        }
        // `QuotaValues` accepts a separator at the start, and a key without a value.
        let isSeparator = { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: ";") } as (UInt8) -> Bool
        return data.first.map(isSeparator) == true
            || data.split(whereSeparator: isSeparator).contains {
                $0.split(separator: UInt8(ascii: "=")).count < 2
            }
    }

    /// The parent of the two znodes of a subtree's quota.
    static func folder(of subject: ZnodePath) -> ZnodePath {
        ZnodePath(bytes: prefix + subject.bytes)
    }

    static func znodes(of subject: ZnodePath) -> (limits: ZnodePath, stats: ZnodePath) {
        (folder(of: subject).appending(limitsName), folder(of: subject).appending(statsName))
    }

    static func statsPath(of path: ArraySlice<UInt8>) -> [UInt8] {
        prefix + path + [UInt8(ascii: "/")] + statsName
    }
}

/// The content of `zookeeper_stats` or of `zookeeper_limits`.
package struct QuotaValues: Equatable, Sendable {
    /// The usage, or the soft limits.
    package var count: Int64 = -1
    package var bytes: Int64 = -1
    var hard = HardLimits()
}

extension QuotaValues {
    private static let maxTextBytes = 256

    /// Reads the counts and the hard limits, and ignores other keys; nil if the text has another form.
    ///
    /// - Parameter text: The data of the znode.
    init?(text: some Collection<UInt8>) {
        // Clients can write this text, and it is read for every change in the subtree. So a long
        // text is refused before it is copied.
        guard text.count <= QuotaValues.maxTextBytes else { return nil }
        self.init()
        let text = Array(text)
        let separators: [UInt8] = [UInt8(ascii: ","), UInt8(ascii: ";")]
        for pair in text.split(whereSeparator: separators.contains) {
            let parts = pair.split(
                separator: UInt8(ascii: "="), omittingEmptySubsequences: false)
            guard parts.count >= 2,
                let value = parts[1].isEmpty ? -1 : Int64(String(decoding: parts[1], as: UTF8.self))
            else { return nil }
            switch String(ascii: parts[0]) {
            case "count": count = value
            case "bytes": bytes = value
            case "countHardLimit": hard.znodes = value < 0 ? nil : value
            case "byteHardLimit": hard.bytes = value < 0 ? nil : value
            default: break
            }
        }
    }

    var text: [UInt8] {
        let limits = "=;byteHardLimit=\(hard.bytes ?? -1);countHardLimit=\(hard.znodes ?? -1)"
        return Array(("count=\(count),bytes=\(bytes)" + (hard == HardLimits() ? "" : limits)).utf8)
    }
}
