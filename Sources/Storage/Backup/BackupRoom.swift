/// The room on a disk that holds both the backups and the node's data.
package struct BackupRoom: Equatable, Sendable {
    /// The free space above the node's margins; negative if they are used already.
    private let spareBytes: Int

    /// So many backups stay even on a full disk.
    static let fewestBackups: Int = 2

    package init(spareBytes: Int) { self.spareBytes = spareBytes }

    /// How many backups the disk can hold, given the sizes of the present ones, the newest first.
    /// Room remains for the next snapshot and its copy, which exist before old files are removed.
    func capacity(for sizes: [Int]) -> Int {
        guard let newest = sizes.first else { return .max }
        var rest = spareBytes + sizes.reduce(0, +) - 2 * newest
        for (count, size) in sizes.enumerated() {
            rest -= size
            if rest < 0 { return count }
        }
        return sizes.count + rest / max(1, newest)
    }
}
