import AviaryKit
import Commands
import Foundation
import Jute
import Logging
import Settings
import Storage
import Text
import Zab

package struct SetUpError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// Runs a set-up command, and ends the program with its failure.
package func runSetUpCommand(_ body: () async throws -> Void) async {
    do {
        try await body()
    } catch let failure as AviaryError {
        failure.exit()
    } catch {
        fail(error)
    }
}

/// Prints a line at once, so that it comes before a question or an error.
package func printAndFlush(_ text: String) {
    print(text.printable)
    fflush(nil)
}

/// Asks on the terminal, and throws unless the answer is yes.
func requireConsent(_ question: String) throws {
    writeLine(question + " [y/N]", to: STDERR_FILENO)
    guard ["y", "yes"].contains(readLine()?.lowercased()) else {
        throw SetUpError("nothing was changed")
    }
}

package func absolutePath(_ path: String) -> String {
    URL(fileURLWithPath: path).standardizedFileURL.path
}

/// Where a node is set up, and who runs it: the package's service, a container, or a user with `--dir`.
package struct NodeHome {
    let folder: String
    let isService: Bool
    let isVolume: Bool

    /// Changes the working directory, because the relative paths of the configuration start there.
    init(dir: String?) throws {
        if dir == "" { throw SetUpError("--dir must not be empty") }
        let volume = InstalledService.isInCharge ? nil : ContainerVolume()?.folder
        folder = dir.map(absolutePath) ?? volume ?? InstalledService.folder
        isService = dir == nil && volume == nil
        isVolume = folder == volume
        guard isService else {
            if chdir(folder) != 0, errno != ENOENT {
                throw SetUpError("\(folder): \(String(cString: strerror(errno)))")
            }
            return
        }
        guard access(file, F_OK) == 0, getpwnam("aviary") != nil, chdir(folder) == 0 else {
            throw SetUpError(
                "the Debian package is not installed; name a folder for this node with --dir")
        }
        guard geteuid() == 0 else {
            throw SetUpError(
                "this sets up the service, so run it with sudo; or name a folder with --dir")
        }
    }

    var file: String { folder + "/aviary.cfg" }
    /// A copy of the CA certificate that every user can read.
    var publicCertificate: String { folder + "/ca.pem" }
    var backupFolder: String { isService ? InstalledService.backupFolder : folder + "/backups" }
    var dataFolder: String {
        if isService { return InstalledService.dataFolder }
        return isVolume ? folder : folder + "/data"
    }
    private var hasSystemd: Bool { isService && Systemd.isRunning }

    /// How the operator runs another command for this node.
    func commandLine(_ words: String) -> String {
        if isVolume { return "aviary \(words)" }
        return isService ? "sudo aviary \(words)" : "aviary \(words) --dir \(folder.quotedForShell)"
    }

    /// What the founder of an ensemble with a new CA must know.
    func adviceOnAuthority(_ files: MemberFiles) -> String {
        """
        Clients need the CA certificate \(publicCertificate).
        Keep a copy of the folder \(files.authority.directory) in a safe place, away from the members.
        It has the CA's key, which no backup contains. With that copy, clients need no new file after a restore.
        """
    }

    /// Makes a missing folder for the node's user.
    func makeFolder(_ path: String) throws {
        guard access(path, F_OK) != 0 else { return }
        try FileManager.default.createDirectory(
            atPath: URL(fileURLWithPath: path).deletingLastPathComponent().path,
            withIntermediateDirectories: true)
        try PosixDisk().makeDirectory(path)
        var home = stat()
        guard geteuid() == 0, stat(folder, &home) == 0 else { return }
        let user = isService ? getpwnam("aviary")?.pointee : nil
        guard lchown(path, user?.pw_uid ?? home.st_uid, user?.pw_gid ?? home.st_gid) == 0 else {
            throw SetUpError("\(path): \(String(cString: strerror(errno)))")
        }
    }

    /// Lets root write as the owner of a folder. New files then belong to the node's user, and a link that
    /// this user has made cannot lead root astray.
    func asOwner<Value>(of path: String, _ body: () throws -> Value) throws -> Value {
        try makeFolder(path)
        var status = stat()
        guard geteuid() == 0, stat(path, &status) == 0, status.st_uid != 0 else {
            return try body()
        }
        let group = getegid()
        defer {
            if seteuid(0) != 0 || setegid(group) != 0 { exitProcess("cannot become root again") }
        }
        guard setegid(status.st_gid) == 0, seteuid(status.st_uid) == 0 else {
            throw SetUpError("cannot act as the owner of \(path)")
        }
        return try body()
    }

    func isRunning(in directory: String) throws -> Bool {
        try hasRun(in: directory) && PosixDisk().isLocked(lockPath(in: directory))
    }

    /// Whether a node has ever opened the present data.
    func hasRun(in directory: String) throws -> Bool {
        try PosixDisk().exists(lockPath(in: directory))
    }

    private func lockPath(in directory: String) -> String {
        "\(directory)/\(FileNames.version)/\(FileNames.lock)"
    }

    /// Stops the service. If `check` then fails, a service that was running is started again.
    func stop<Value>(in directory: String, then check: () async throws -> Value) async throws
        -> Value
    {
        let wasRunning = try isRunning(in: directory)
        guard !hasSystemd || Systemd.runSystemctl("stop", "aviary"), try !isRunning(in: directory)
        else {
            throw SetUpError("a node is running in \(directory); stop it first")
        }
        do {
            return try await check()
        } catch {
            if wasRunning, !Systemd.runSystemctl("start", "aviary") {
                warn("the service could not be started again")
            }
            throw error
        }
    }

    /// Starts the service, and waits until the node is synchronized and has finished its join.
    ///
    /// - Returns: The members; nil if the operator must start the node, or open a port.
    @discardableResult
    func start(_ configuration: Configuration) async throws -> Membership? {
        // Commands can then wait for the first start, instead of missing their token.
        _ = try asOwner(of: configuration.dataDirectory) {
            SecretFiles.adminToken(
                configuration, logger: Logger(label: "aviary") { _ in SwiftLogNoOpLogHandler() })
        }
        guard hasSystemd else {
            if try isRunning(in: configuration.dataDirectory) { return nil }
            if isVolume {
                printAndFlush(
                    "Start the container with its default command (`aviary serve`), or restart it.")
                return nil
            }
            let user = isService ? "sudo -u aviary env -C \(folder) " : ""
            printAndFlush(
                "Start the node, or restart it if it is waiting:\n  \(user)aviary serve --config \(file.quotedForShell)"
            )
            return nil
        }
        guard Systemd.runSystemctl("enable", "--quiet", "--now", "aviary") else {
            throw SetUpError(
                "the node is set up, but does not start; `sudo journalctl -u aviary` says why")
        }
        let connection = InstalledService.connection(to: configuration)
        var wait = JoinWait(now: .now)
        while !wait.isOver(now: .now) {
            // Until the node is synchronized, this fails.
            let progress = try? await JoinProgress(at: connection)
            if let progress, !progress.isJoining {
                if let shortfall = progress.shortfall { warn(shortfall) }
                return Membership(ifValid: progress.members)
            }
            if let line = wait.observe(fetch: progress?.fetch, now: .now) { printAndFlush(line) }
            if let obstacle = progress?.closedPorts {
                warn("this node has no vote yet, and will get it by itself. \(obstacle)")
                return nil
            }
            if let lack = configuration.lackOfData { throw SetUpError(lack) }
            try await Task.sleep(for: .milliseconds(200))
        }
        throw SetUpError(
            """
            the node is running, but is not ready after a minute. It keeps trying, and a large state takes longer. The \
            members must reach each other on their three ports (by default 2888, 3888 and 7181). See \
            `\(commandLine("status"))` and `sudo journalctl -u aviary`
            """)
    }
}
