import Glibc

/// The path of a znode as bytes of UTF-8.
///
/// Paths are compared, hashed and split as bytes, because two Swift strings can be equal although
/// their bytes differ. A path may have any bytes, because requests and old logs may contain invalid
/// paths. `isValid` tells whether ZooKeeper would create this path. The root is `/`. In trees and
/// snapshots, the empty path means the root too.
package struct ZnodePath: Hashable, Sendable {
    package var bytes: [UInt8]

    @inlinable
    package init(bytes: [UInt8]) {
        self.bytes = bytes
    }

    /// Hashes all bytes with one call. The standard hash of an array makes one call for each byte,
    /// which is slow for long paths.
    @inlinable
    package func hash(into hasher: inout Hasher) {
        bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    }

    package init(_ string: String) {
        bytes = Array(string.utf8)
    }

    package static let root = ZnodePath(bytes: [UInt8(ascii: "/")])

    package var isRoot: Bool { bytes.isEmpty || bytes == ZnodePath.root.bytes }

    /// The index of the last slash, or nil if there is none.
    package var lastSlash: Int? { bytes.withUnsafeBytes { $0.lastSlash } }

    /// The path of the parent; `/` for a child of the root, nil for the root and for a path
    /// without a slash.
    package var parent: ZnodePath? {
        guard !isRoot, let slash = lastSlash else { return nil }
        return slash == 0 ? .root : ZnodePath(bytes: Array(bytes[..<slash]))
    }

    /// The part after the last slash.
    package var name: ArraySlice<UInt8> {
        guard let slash = lastSlash else { return bytes[...] }
        return bytes[(slash + 1)...]
    }

    package func appending(_ name: some Collection<UInt8>) -> ZnodePath {
        var joined = isRoot ? [] : bytes
        joined.reserveCapacity(joined.count + 1 + name.count)
        joined.append(UInt8(ascii: "/"))
        joined.append(contentsOf: name)
        return ZnodePath(bytes: joined)
    }

    package func isAtOrBelow(_ ancestor: ZnodePath) -> Bool {
        let count = ancestor.bytes.count
        guard count > 1 else { return true }
        return bytes.withUnsafeBytes { own in
            guard own.count == count || own.count > count && own[count] == UInt8(ascii: "/") else {
                return false
            }
            return ancestor.bytes.withUnsafeBytes { other in
                guard let own = own.baseAddress, let other = other.baseAddress else { return false }
                return memcmp(own, other, count) == 0
            }
        }
    }

    /// Whether ZooKeeper's server accepts this path for a new or changed znode.
    ///
    /// - Source: docs/internals/zookeeper/semantics.md, "Paths".
    package var isValid: Bool { bytes.first == UInt8(ascii: "/") && firstInvalidName == nil }

    /// The first name that ZooKeeper refuses, in a path that begins with a slash.
    package var firstInvalidName: ArraySlice<UInt8>? {
        guard bytes.count > 1 else { return nil }
        return bytes.withUnsafeBufferPointer { path in
            var start = 1
            for end in 1...path.count where end == path.count || path[end] == UInt8(ascii: "/") {
                guard ZnodePath.isValidName(path[start..<end]) else { return bytes[start..<end] }
                start = end + 1
            }
            return nil
        }
    }

    /// Whether `name` may be one component of a path: not empty, not `.` or `..`, valid UTF-8
    /// without the characters that ZooKeeper refuses.
    package static func isValidName(_ name: some Collection<UInt8>) -> Bool {
        if name.isEmpty { return false }
        let dot = UInt8(ascii: ".")
        if name.count <= 2, name.allSatisfy({ $0 == dot }) { return false }
        if name.allSatisfy({ $0 &- 0x20 < 0x5F && $0 != UInt8(ascii: "/") }) { return true }
        guard let text = String(validating: name, as: UTF8.self) else { return false }
        return text.unicodeScalars.allSatisfy { scalar in
            switch scalar.value {
            case 0...0x1F, 0x7F...0x9F, 0xD800...0xF8FF, 0xFFF0...0xFFFF, 0x10000...:
                false
            default:
                scalar != "/"
            }
        }
    }
}

extension ZnodePath: Comparable {
    package static func < (left: ZnodePath, right: ZnodePath) -> Bool {
        left.bytes.precede(right.bytes)
    }
}

extension ZnodePath: CustomStringConvertible, ExpressibleByStringLiteral {
    package var description: String { String(decoding: bytes, as: UTF8.self) }

    package init(stringLiteral value: String) {
        self.init(value)
    }
}

extension [UInt8] {
    /// Whether these bytes come before `other` in lexicographic order.
    package func precede(_ other: [UInt8]) -> Bool {
        let order = memcmp(self, other, Swift.min(count, other.count))
        return order == 0 ? count < other.count : order < 0
    }
}

extension UnsafeRawBufferPointer {
    /// The index of the last slash of a path. Long names are skipped by eight bytes at a time.
    package var lastSlash: Int? {
        var end = count
        while end >= 8 {
            // Each slash becomes a zero byte, which borrows in the subtraction.
            let word =
                loadUnaligned(fromByteOffset: end - 8, as: UInt64.self) ^ 0x2F2F_2F2F_2F2F_2F2F
            if (word &- 0x0101_0101_0101_0101) & ~word & 0x8080_8080_8080_8080 != 0 { break }
            end -= 8
        }
        return UnsafeRawBufferPointer(rebasing: self[..<end]).lastIndex(of: UInt8(ascii: "/"))
    }
}

extension ZnodePath {
    /// The deepest path that is at or above all of `paths`; nil if there are none.
    package static func commonAncestor(of paths: [ZnodePath]) -> ZnodePath? {
        guard var top = paths.first else { return nil }
        for path in paths {
            while !path.isAtOrBelow(top), let parent = top.parent { top = parent }
        }
        return top
    }
}

extension ZnodePath {
    package var endsWithTenDigits: Bool {
        bytes.count > 10 && bytes.suffix(10).allSatisfy { 0x30...0x39 ~= $0 }
    }

    /// The number at the end of a sequential znode's name. Nil from a billion on, because ten such
    /// digits are more likely a time, and would bring the counter near its end.
    package var sequenceNumber: Int32? {
        let digits = bytes.suffix(10)
        guard digits.first == 0x30, endsWithTenDigits else { return nil }
        return digits.reduce(0) { $0 * 10 + Int32($1 - 0x30) }
    }
}
