/// A small file beside the logs and snapshots. `MarkerFiles` declares them.
package struct MarkerFile: Sendable {
    let name: String
    let folder: String
    let disk: any Disk

    package var path: String { folder + "/" + name }

    package func exists() throws(StorageError) -> Bool { try disk.exists(path) }

    /// Nil if the file is missing.
    func bytes() throws(StorageError) -> [UInt8]? { try disk.content(of: path) }

    /// Nil if the file is missing or damaged.
    func value(_ key: String) throws(StorageError) -> String? { try disk.value(key, in: path) }

    /// Durable on return.
    func write(_ bytes: [UInt8]) throws(StorageError) {
        try disk.write(bytes, as: name, in: folder)
    }

    /// Durable on return.
    func write(values: KeyValuePairs<String, String>) throws(StorageError) {
        try write(ChecksummedText(values).bytes)
    }

    /// Removes the file if it exists. Durable on return.
    package func remove() throws(StorageError) {
        try disk.removeIfPresent(path)
        try disk.syncDirectory(folder)
    }
}
