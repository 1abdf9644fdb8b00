import Node
import Pipeline

extension ProcessMeter {
    func write(to text: inout PrometheusText) {
        text.singleSampleMetric(
            "process_cpu_seconds_total", "User and system CPU time.", Self.cpuSeconds)
        text.singleSampleMetric(
            "process_resident_memory_bytes", "Resident memory.", memory.totalResidentBytes)
        text.singleSampleMetric(
            "process_virtual_memory_bytes", "Virtual memory.", memory.virtualBytes)
        text.singleSampleMetric(
            "process_start_time_seconds", "Time of the start, since 1970.",
            Double(node.startedAt) / 1_000)
        guard let descriptors = openDescriptors() else { return }
        text.singleSampleMetric("process_open_fds", "Open file descriptors.", descriptors.count)
        text.singleSampleMetric(
            "process_max_fds", "The limit for file descriptors.", descriptors.limit)
    }
}
