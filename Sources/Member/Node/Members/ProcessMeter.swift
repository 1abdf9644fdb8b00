import Basics
import Glibc
package import Monitoring
import NodeCore
import Replica
import Storage
import Synchronization

/// Measures this process, for the other members and for Prometheus.
package final class ProcessMeter: Sendable {
    private struct Reading {
        let time: ContinuousClock.Instant = .now
        let cpuSeconds: Double = ProcessMeter.cpuSeconds
        var usage: ProcessUsage?
    }

    package let node: any NodeInterface
    package let memory: ProcessMemory = ProcessMemory()
    private let startedAt: ContinuousClock.Instant
    private let members: ClusterMonitor
    private let last: Mutex<Reading> = Mutex(Reading())

    package init(
        _ node: any NodeInterface, _ members: ClusterMonitor, startedAt: ContinuousClock.Instant
    ) {
        self.node = node
        self.startedAt = startedAt
        self.members = members
    }

    /// The result of the last `measure`.
    package var usage: ProcessUsage? { last.withLock { $0.usage } }

    package func measure() {
        var (now, usage) = (Reading(), ProcessUsage())
        let before = last.withLock { $0 }
        let seconds = max(0.5, (now.time - before.time) / .seconds(1))
        usage.cpuPercent = Int64((100 * (now.cpuSeconds - before.cpuSeconds) / seconds).rounded())
        usage.memoryBytes = Int64(memory.totalResidentBytes)
        usage.uptimeMs = (.now - startedAt).milliseconds
        usage.statesReceived = Int64(node.status.counters.snapshotsReceived)
        if let time = members.backups?.status.time, time > 0 {
            usage.backupAgeMs = max(0, node.wallClock - time)
        }
        now.usage = usage
        last.withLock { $0 = now }
    }

    /// POSIX fixes the unit of `clock` at a microsecond.
    package static var cpuSeconds: Double { Double(clock()) / 1e6 }
}
