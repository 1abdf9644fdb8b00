package import NodeCore
package import Storage

/// What the kernel says about the memory of this process.
package struct ProcessMemory: Sendable {
    private let disk: any Disk

    package init(on disk: any Disk = PosixDisk()) { self.disk = disk }

    package var plan: MemoryPlan { MemoryPlan(totalBytes: limitBytes) }

    /// The memory that this process may use: all memory of the machine, or less if a control group
    /// limits it, for example in a container.
    package var limitBytes: Int {
        var limits = [bytes(named: "MemTotal", in: "/proc/meminfo") ?? .max]
        for group in lines(of: "/proc/self/cgroup") {
            // A line is `0::/a/b`, or `4:memory:/a/b` in version 1 of control groups.
            let fields = group.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3, fields[1].isEmpty || fields[1] == "memory" else { continue }
            var folder = fields[1].isEmpty ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory"
            let name = fields[1].isEmpty ? "memory.max" : "memory.limit_in_bytes"
            limits += lines(of: "\(folder)/\(name)").compactMap { Int($0) }
            // The limits of all outer groups apply too, so all folders of the path are read. In a
            // container, the first folder can be the folder of the process's own group. The deeper
            // folders of the path then do not exist.
            for part in fields[2].split(separator: "/") {
                folder += "/\(part)"
                limits += lines(of: "\(folder)/\(name)").compactMap { Int($0) }
            }
        }
        return limits.min() ?? .max
    }

    /// The memory that this process uses now; 0 if it is not known.
    package var residentBytes: Int { bytes(named: "RssAnon", in: "/proc/self/status") ?? 0 }

    /// As `ps` shows them, so with mapped files.
    package var totalResidentBytes: Int { bytes(named: "VmRSS", in: "/proc/self/status") ?? 0 }
    package var virtualBytes: Int { bytes(named: "VmSize", in: "/proc/self/status") ?? 0 }

    /// The value of a line such as `MemTotal:  2048 kB`.
    private func bytes(named name: String, in path: String) -> Int? {
        let line = lines(of: path).first { $0.hasPrefix("\(name):") }
        let number = line?.split(whereSeparator: \.isWhitespace).dropFirst().first
        return number.flatMap { Int($0) }.map { $0 << 10 }
    }

    /// The lines of a file that the kernel provides. A file that cannot be read sets no limit, so
    /// it counts as empty.
    private func lines(of path: String) -> [Substring] {
        // The size of the file is not used, because the kernel reports 0 for these files.
        let bytes = (try? disk.open(path, .read).read(64 << 10, at: 0)) ?? []
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n")
    }
}
