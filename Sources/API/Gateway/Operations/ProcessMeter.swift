import Glibc
import Jute
import Monitoring
import Node
import NodeCore
import Replica
import Storage
import Synchronization

/// Measures this process, for the other members and for Prometheus.
final class ProcessMeter: Sendable {
    private struct Reading {
        let time: ContinuousClock.Instant = .now
        let cpuSeconds: Double = ProcessMeter.cpuSeconds
        var usage: ProcessUsage?
    }

    private let context: GatewayContext
    private let members: ClusterMonitor
    private let memory: ProcessMemory = ProcessMemory()
    private let last: Mutex<Reading> = Mutex(Reading())

    init(_ context: GatewayContext, _ members: ClusterMonitor) {
        self.context = context
        self.members = members
    }

    /// The result of the last `measure`.
    var usage: ProcessUsage? { last.withLock { $0.usage } }

    func measure() {
        var (now, usage) = (Reading(), ProcessUsage())
        let before = last.withLock { $0 }
        let seconds = max(0.5, (now.time - before.time) / .seconds(1))
        usage.cpuPercent = Int64((100 * (now.cpuSeconds - before.cpuSeconds) / seconds).rounded())
        usage.memoryBytes = Int64(memory.totalResidentBytes)
        usage.uptimeMs = (.now - context.startedAt).milliseconds
        usage.statesReceived = Int64(context.node.status.counters.snapshotsReceived)
        if let time = members.backups?.status.time, time > 0 {
            usage.backupAgeMs = max(0, context.node.wallClock - time)
        }
        now.usage = usage
        last.withLock { $0 = now }
    }

    func write(to text: inout PrometheusText) {
        text.singleSampleMetric(
            "process_cpu_seconds_total", "User and system CPU time.", Self.cpuSeconds)
        text.singleSampleMetric(
            "process_resident_memory_bytes", "Resident memory.", memory.totalResidentBytes)
        text.singleSampleMetric(
            "process_virtual_memory_bytes", "Virtual memory.", memory.virtualBytes)
        text.singleSampleMetric(
            "process_start_time_seconds", "Time of the start, since 1970.",
            Double(context.node.startedAt) / 1_000)
        guard let descriptors = openDescriptors() else { return }
        text.singleSampleMetric("process_open_fds", "Open file descriptors.", descriptors.count)
        text.singleSampleMetric(
            "process_max_fds", "The limit for file descriptors.", descriptors.limit)
    }

    /// POSIX fixes the unit of `clock` at a microsecond.
    private static var cpuSeconds: Double { Double(clock()) / 1e6 }
}
