package import Storage
package import ZnodeTree

extension DataSource {
    /// The newest state of a data directory, up to any damage. Nil for a snapshot file.
    package func newestReadableTree() throws(StorageError) -> DataTree? {
        guard case .directory(let directory) = kind else { return nil }
        return try directory.newestTree(skippingDamage: true)
    }
}
