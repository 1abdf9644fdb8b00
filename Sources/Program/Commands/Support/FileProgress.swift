import DataTools
import Foundation
package import Storage

/// Shows on a terminal which snapshot or log `work` reads or writes through its disk, and how far
/// it has come. Between two files, the line shows `title`.
package func withFileProgress<Result, Failure: Error>(
    _ title: String, _ work: (any Disk) throws(Failure) -> Result
) throws(Failure) -> Result {
    guard isatty(STDERR_FILENO) == 1 else { return try work(PosixDisk()) }
    let progress = ProgressBar(title)
    defer { progress.end() }
    return try work(
        MeteredDisk(PosixDisk()) { progress.replaceStep(with: ProgressStep($0, then: title)) })
}

extension ProgressStep {
    init(_ transfer: MeteredDisk.Transfer, then nextTitle: String) {
        switch transfer {
        case .read(let file, let offset, let sizeBytes):
            self.init(
                title: "reading \(file)", done: offset, total: sizeBytes, nextTitle: nextTitle)
        case .wrote(let offset):
            self.init(title: "writing: \(sizeText(Int64(offset)))")
        }
    }
}
