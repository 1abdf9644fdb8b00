import Jute
import ZnodeTree

/// A range of the names of a znode's children, in the order of their bytes. No name contains the byte
/// 0 or 0xFF.
package struct NameRange: Equatable, Sendable {
    /// No name of the range is smaller.
    package var lower: [UInt8]
    /// All names of the range are smaller.
    package var upper: [UInt8]

    /// The names that begin with `prefix`, and come after the name `start`.
    package init(prefix: [UInt8] = [], after start: [UInt8]? = nil) {
        lower = prefix
        upper = prefix + [0xFF]
        if let start, !start.precede(prefix) { lower = start + [1] }
    }

    /// The smallest range with these names.
    init(around names: [[UInt8]]) {
        lower = names.min { $0.precede($1) } ?? []
        upper = (names.max { $0.precede($1) } ?? []) + [1]
    }

    /// Leaves out the names after this one.
    mutating func end(with name: [UInt8]) { upper = name + [1] }

    func contains(_ name: UnsafeRawBufferPointer) -> Bool {
        upper.withUnsafeBytes { NameOrder.isLess(name, $0) }
            && !lower.withUnsafeBytes { NameOrder.isLess(name, $0) }
    }
}
