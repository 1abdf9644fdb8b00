import Foundation

/// A running process that this process has started, directly or through others.
struct Descendant {
    let pid: pid_t
    let parent: pid_t
    let group: pid_t
    let isWatchdog: Bool

    /// Reads `/proc`. Daemons are left out: they have their own session, and must stay alive.
    /// With `leavesKept`, so are the processes below a further `Watchdog`.
    static func all(leavesKept: Bool = false) -> [Descendant] {
        let session = getsid(0)
        let members = numbers(in: "/proc").filter { getsid($0) == session }
        let children = Dictionary(grouping: members.compactMap(Descendant.init), by: \.parent)
        var found = children[getpid()] ?? []
        var visited = 0
        while visited < found.count, found.count <= members.count {
            if !leavesKept || !found[visited].isWatchdog {
                found += children[found[visited].pid] ?? []
            }
            visited += 1
        }
        return found
    }

    /// Returns when all have ended.
    static func killAll() {
        while case let left = all(), !left.isEmpty {
            for process in left { kill(process.pid, SIGKILL) }
            usleep(20_000)
        }
    }

    /// Nil if the process has ended.
    private init?(_ pid: pid_t) {
        // The line is `pid (name) state parent group …`. The name can contain any byte.
        guard let line = FileManager.default.contents(atPath: "/proc/\(pid)/stat"),
            let nameEnd = line.lastIndex(of: UInt8(ascii: ")"))
        else { return nil }
        let fields = String(decoding: line[nameEnd...], as: UTF8.self).split(separator: " ")
        guard fields.count > 3, fields[1] != "Z", let parent = pid_t(fields[2]),
            let group = pid_t(fields[3])
        else { return nil }
        self.pid = pid
        self.parent = parent
        self.group = group
        isWatchdog = line.starts(with: "\(pid) (\(Watchdog.name))".utf8)
    }
}

/// The entries of a folder of `/proc` that are numbers. If it cannot be read, there are none.
func numbers(in folder: String) -> [Int32] {
    do {
        return try FileManager.default.contentsOfDirectory(atPath: folder).compactMap { Int32($0) }
    } catch {
        // Most commands work without /proc. Those that need it cannot start their `Watchdog`.
        if FileManager.default.fileExists(atPath: folder) { printNotice("\(folder): \(error)") }
        return []
    }
}
