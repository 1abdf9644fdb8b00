import Jute
import Simulation
import Synchronization
import Testing

@testable import Storage

@Suite struct SidecarSyncTests {
    /// A log writer whose sidecar's syncs hang until `release`.
    private final class Hung: Sendable {
        let member = Member()
        let writer: LogWriter
        let reports: LogWriterTests.Reports
        private let gate = Mutex((isReached: false, isOpen: false))

        /// On return, the durable watermark is behind the first batch, and the second one is written.
        init() async throws {
            (writer, reports, _) = try LogWriterTests.writer(member)
            await write(1)
            #expect(await LogWriterTests.wait { writer.counters.watermarkFlushes == 1 })
            member.disk.beforeSync.withLock { hook in
                hook = { [self] path in
                    guard path.contains("aviary.log.") else { return }
                    gate.withLock { $0.isReached = true }
                    while !gate.withLock({ $0.isOpen }) {}
                }
            }
            await write(2)
            #expect(await LogWriterTests.wait { gate.withLock { $0.isReached } })
        }

        func write(_ counter: UInt32) async {
            writer.append(records(1, counter...counter), generation: 1)
            #expect(await LogWriterTests.wait { reports.persisted.last == zxid(1, counter) })
        }

        func release() { gate.withLock { $0.isOpen = true } }
    }

    @Test func `the log goes on during the sync, for 16 batches`() async throws {
        let hung = try await Hung()
        for counter in UInt32(3)...17 { await hung.write(counter) }
        #expect(!hung.writer.writeInline(records(1, 18...18), generation: 1))
        let flushesAtWrite = Mutex<Int?>(nil)
        hung.member.disk.beforeWrite.withLock { hook in
            hook = { flushesAtWrite.withLock { $0 = $0 ?? hung.writer.counters.watermarkFlushes } }
        }
        hung.writer.append(records(1, 18...18), generation: 1)
        hung.release()
        hung.writer.stop()
        #expect(flushesAtWrite.withLock { $0 } == 2)
        #expect(hung.reports.persisted == zxids(1, 1...18))
    }

    @Test func `a roll waits for the sync, whose failure ends the log`() async throws {
        let hung = try await Hung()
        let result = Mutex<Result<Void, StorageError>?>(nil)
        hung.writer.perform({ log throws(StorageError) in try log.roll() }) { outcome in
            result.withLock { $0 = outcome }
        }
        hung.member.disk.failsNextSync = true
        hung.release()
        hung.writer.stop()
        #expect(throws: StorageError.dead) { try result.withLock { $0 }?.get() }
        #expect(hung.writer.failure?.reason == .inputOutput)
    }

    @Test func `a batch that meets the failed sync reports the error of that sync`() async throws {
        let hung = try await Hung()
        let disk = hung.member.disk
        disk.failsNextSync = true
        // The sidecar's sync fails while the log thread is in its next batch.
        disk.beforeWrite.withLock { hook in
            hook = {
                hung.release()
                while disk.failsNextSync {}
            }
        }
        hung.writer.append(records(1, 3...3), generation: 1)
        hung.writer.stop()
        #expect(hung.writer.failure?.reason == .inputOutput)
    }

    @Test func `inline batches count against the limit during a sync`() {
        var lag = SidecarLag()
        lag.noteSyncBegan(inlineBatches: SidecarLag.maxBatches)
        #expect(lag.blocksLog)
        lag.noteSyncEnded()
        #expect(!lag.blocksLog)
    }

    @Test(arguments: UInt64(1)...20)
    func `no more batches than the limit are above the durable watermark`(seed: UInt64) {
        var generator = SeededGenerator(seed)
        var lag = SidecarLag()
        var (written, durable, syncing) = (0, 0, 0)
        for _ in 0..<500 {
            if lag.isSyncDue || !lag.isSyncing && generator.next() % 30 == 0 {
                lag.noteSyncBegan(inlineBatches: 0)
                syncing = written
            } else if lag.blocksLog || lag.isSyncing && generator.next() % 6 == 0 {
                lag.noteSyncEnded()
                durable = syncing
            } else {
                lag.noteBatch()
                written += 1
            }
            #expect(written - durable <= 16)
        }
        #expect(written > 300)
    }
}
