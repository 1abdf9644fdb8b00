extension ZnodePath {
    /// The paths above one path, from the root down. Each is made when it is asked for, because together
    /// they have a size that grows with the square of the depth.
    package struct Ancestors: RandomAccessCollection, Sendable {
        fileprivate let path: ZnodePath
        /// Where each ancestor ends in `path`.
        fileprivate let ends: [Int]

        package var startIndex: Int { 0 }
        package var endIndex: Int { ends.count }

        package subscript(index: Int) -> ZnodePath {
            index == 0 ? .root : ZnodePath(bytes: Array(path.bytes[..<ends[index]]))
        }
    }

    package var ancestors: Ancestors {
        let slashes = bytes.indices.filter { bytes[$0] == UInt8(ascii: "/") }
        return Ancestors(path: self, ends: isRoot ? [] : slashes)
    }
}
