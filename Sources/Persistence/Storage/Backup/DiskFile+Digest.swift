package import Jute

extension DiskFile {
    /// - Returns: The SHA-256 of the whole file.
    package func sha256() throws(StorageError) -> Digest {
        var hash = SHA256()
        try forEachPiece { piece, _ throws(StorageError) in hash.update(piece) }
        return hash.finish()
    }
}
