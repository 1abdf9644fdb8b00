import ArgumentParser
import Dispatch
import Foundation
import Node

struct Aviary: AsyncParsableCommand {
    static let version = "0.1.0"

    static let configuration = CommandConfiguration(
        commandName: "aviary",
        abstract: "ZooKeeper you can curl.",
        version: version,
        subcommands: [Serve.self, Local.self, CertificatesCommand.self, DataCommand.self])
}

/// The entry point. `main` is not asynchronous. With an asynchronous `main`, Dispatch would open
/// file descriptors before the first line of `main`. If standard input, output or error is closed,
/// one of these descriptors could get its number.
@main
enum Program {
    static func main() {
        // If standard output is closed, the next file that is opened gets its descriptor number.
        // This could be a data file, and log messages would be written into it. So open `/dev/null`
        // for each closed standard descriptor.
        var descriptor: Int32
        repeat { descriptor = open("/dev/null", O_RDWR) } while 0...2 ~= descriptor
        close(descriptor)
        // Ignore SIGPIPE. Otherwise the process would end when it writes to a pipe or a connection
        // whose reader has closed it.
        signal(SIGPIPE, SIG_IGN)
        Task {
            await Aviary.main()
            exit(0)
        }
        dispatchMain()
    }
}

/// Prints one line to standard error and ends the program.
func fail(_ reason: any Error, status: Int32 = 1) -> Never {
    writeLine("aviary: \(reason)", to: STDERR_FILENO)
    exit(status)
}
