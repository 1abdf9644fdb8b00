import CProcess
package import Foundation

/// How to start a process.
///
/// Foundation's `Process` is not used, because it always makes a new process group. A command in
/// such a group cannot read from the terminal, and Ctrl-Z does not stop it. Also, its strings
/// cannot hold bytes that are not UTF-8.
package struct SpawnOptions {
    var arguments: [[UInt8]]
    var environment = cStrings(environ)
    var hasOwnGroup: Bool
    var blockedSignals: [Int32]
    /// The descriptor that becomes the standard input; nil for that of this process.
    var input: Int32?
    /// The descriptor that becomes the standard output and error; nil for those of this process.
    var output: Int32?

    package init(
        arguments: [[UInt8]], hasOwnGroup: Bool = false, blockedSignals: [Int32] = [],
        input: Int32? = nil, output: Int32? = nil
    ) {
        self.arguments = arguments
        self.hasOwnGroup = hasOwnGroup
        self.blockedSignals = blockedSignals
        self.input = input
        self.output = output
    }

    mutating func add(_ variables: [String: String]) {
        environment.removeAll {
            variables[String(decoding: $0.prefix { $0 != UInt8(ascii: "=") }, as: UTF8.self)] != nil
        }
        environment += variables.map { Array("\($0)=\($1)".utf8) }
    }

    /// Starts a program, which is searched in `PATH`.
    ///
    /// - Returns: The new process, or the number of an error.
    package func start(_ program: [UInt8]) -> Result<Int32, POSIXError> {
        var (attributes, actions) = (posix_spawnattr_t(), posix_spawn_file_actions_t())
        posix_spawnattr_init(&attributes)
        posix_spawn_file_actions_init(&actions)
        let (argv, variables) = (
            Self.allocateCStrings(arguments), Self.allocateCStrings(environment)
        )
        defer {
            posix_spawnattr_destroy(&attributes)
            posix_spawn_file_actions_destroy(&actions)
            for text in argv + variables { free(text) }
        }
        var (blocked, reset) = (Self.set(of: blockedSignals), Self.set(of: [SIGPIPE]))
        posix_spawnattr_setsigmask(&attributes, &blocked)
        // This program ignores SIGPIPE. The new one must not.
        posix_spawnattr_setsigdefault(&attributes, &reset)
        let group = hasOwnGroup ? POSIX_SPAWN_SETPGROUP : 0
        posix_spawnattr_setflags(
            &attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | group))
        if let input { posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO) }
        if let output {
            posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO)
            posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO)
        }
        var pid: pid_t = 0
        let code = posix_spawnp(&pid, Self.cString(program), &actions, &attributes, argv, variables)
        return code == 0
            ? .success(pid) : .failure(POSIXError(POSIXErrorCode(rawValue: code) ?? .EINVAL))
    }

    private static func set(of signals: [Int32]) -> sigset_t {
        var set = sigset_t()
        sigemptyset(&set)
        for signal in signals { sigaddset(&set, signal) }
        return set
    }

    private static func cString(_ bytes: [UInt8]) -> [CChar] {
        bytes.map(CChar.init(truncatingIfNeeded:)) + [0]
    }

    /// A list of C strings that ends with nil. The caller frees them.
    private static func allocateCStrings(_ texts: [[UInt8]]) -> [UnsafeMutablePointer<CChar>?] {
        texts.map { strdup(cString($0)) } + [nil]
    }
}

/// A pipe that no program inherits, even if another thread starts one at this moment.
package func makePipe() throws(POSIXError) -> (reading: Int32, writing: Int32) {
    var ends: [Int32] = [-1, -1]
    guard aviary_pipe(&ends) == 0 else {
        throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EMFILE)
    }
    return (ends[0], ends[1])
}

/// How a process has ended, as `waitpid` reports it.
struct ProcessExit {
    private var status: Int32 = 0

    /// Waits for a child. Other children that end before it are removed from the process table.
    init(of pid: pid_t) {
        while waitpid(-1, &status, 0) != pid {}
    }

    init(status: Int32) { self.status = status }

    var isBySignal: Bool { status & 0x7F != 0 }
    /// The exit status, or 128 plus the number of the signal, as in a shell.
    var exitStatus: Int32 { isBySignal ? 128 + (status & 0x7F) : (status >> 8) & 0xFF }
}

/// The bytes of a list of C strings that ends with nil.
func cStrings(_ list: UnsafePointer<UnsafeMutablePointer<CChar>?>) -> [[UInt8]] {
    var texts: [[UInt8]] = []
    while let text = list[texts.count] {
        texts.append(Array(UnsafeRawBufferPointer(start: text, count: strlen(text))))
    }
    return texts
}

/// The process group that may use this process's terminal now. Nil if there is no terminal.
func foregroundGroup() -> pid_t? {
    let terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard terminal >= 0 else { return nil }
    defer { close(terminal) }
    return tcgetpgrp(terminal)
}
