import Commands
import Foundation
import Testing

@testable import aviary

@Suite(.timeLimit(.minutes(1))) struct `A local ensemble runs` {
    /// A member that is ready at once and stops when asked to. Unlike Python, Perl comes with git.
    private static let good = """
        exec perl -MIO::Socket::INET -e '
        $| = 1;
        my $server = IO::Socket::INET->new(
            LocalAddr => "127.0.0.1:$ARGV[0]", Listen => 5, ReuseAddr => 1, Timeout => 1) or die $!;
        $SIG{PIPE} = "IGNORE";
        $SIG{TERM} = sub { print "stopped cleanly\\n"; exit 0 };
        print "serving\\n";
        $/ = "\\r\\n\\r\\n";
        while (1) {
            my $client = $server->accept or next;
            my $status = <$client> =~ m{^GET /readyz } ? "200 OK" : "404 Not Found";
            print $client "HTTP/1.0 $status$/";
        }
        ' "$port"
        """

    @Test func `until it is asked to stop, and then every member has stopped`() async throws {
        let place = try Place()
        let ensemble = try place.ensemble(nodes: 3)
        try ensemble.prepare()
        let shown = Shown()
        let isClean = try await ensemble.run(
            executable: place.executable(Self.good),
            until: { await shown.wait(for: "The ensemble is up") },
            show: { shown.show($0) })
        #expect(isClean)
        for member in ensemble.members {
            #expect(shown.text.contains("[\(member.id)] serving"))
            #expect(shown.text.contains("[\(member.id)] stopped cleanly"))
            #expect(Loopback.isFree(member.httpPort))
        }
        #expect(
            shown.text.replacing(/\ +pid \d+/, with: "").contains(ensemble.welcomeText(pids: [:])))
    }

    @Test func `not at all if a member fails before it serves`() async throws {
        let place = try Place()
        let ensemble = try place.ensemble(nodes: 3)
        try ensemble.prepare()
        let shown = Shown()
        let isClean = try await ensemble.run(
            executable: place.executable(
                """
                test "$id" = 2 && { echo "the last words" >&2; exit 3; }
                \(Self.good)
                """),
            until: { await untilCancelled() },
            show: { shown.show($0) })
        #expect(!isClean)
        #expect(shown.text.contains("[2] the last words\n"))
        #expect(shown.text.contains("[2] ended with status 3"))
    }

    @Test func `on when a member dies later, and tells how to start it again`() async throws {
        let place = try Place()
        let ensemble = try place.ensemble(nodes: 2)
        try ensemble.prepare()
        let shown = Shown()
        let dying = place.root + "/1/die"
        let isClean = try await ensemble.run(
            executable: place.executable(
                """
                test "$id" = 1 && (while ! test -e "$(dirname "$3")/die"; do sleep 0.02; done
                kill -9 $$) &
                \(Self.good)
                """),
            until: {
                await shown.wait(for: "The ensemble is up")
                #expect(FileManager.default.createFile(atPath: dying, contents: nil))
                await shown.wait(for: "Start it again")
                #expect(!Loopback.isFree(ensemble.members[1].httpPort))
            },
            show: { shown.show($0) })
        #expect(!isClean)
        #expect(shown.text.contains("[1] was ended by signal 9"))
        #expect(shown.text.contains("/member serve --config \(place.root)/1/aviary.cfg"))
        #expect(shown.text.contains("[2] stopped cleanly"))
    }

    @Test func `no longer than its patience with a member that will not stop`() async throws {
        let place = try Place()
        let ensemble = try place.ensemble(nodes: 1)
        try ensemble.prepare()
        let shown = Shown()
        let isClean = try await ensemble.run(
            executable: place.executable(
                """
                trap '' TERM
                echo deaf
                while :; do sleep 0.02; done
                """),
            timeout: .milliseconds(100), quietStart: .milliseconds(100),
            until: { await shown.wait(for: "deaf") },
            show: { shown.show($0) })
        #expect(!isClean)
        #expect(shown.text.contains("[1] was ended by signal 9"))
    }

    @Test func `not at all without its executable`() async throws {
        let place = try Place()
        let ensemble = try place.ensemble(nodes: 2)
        try ensemble.prepare()
        let missing = place.root + "/none"
        let error = await #expect(throws: LocalEnsembleError.self) {
            try await ensemble.run(
                executable: missing, until: { await untilCancelled() }, show: { _ in })
        }
        #expect(error?.description.hasPrefix("\(missing) cannot be started: ") == true)
    }

    /// A stop that nobody asks for.
    private func untilCancelled() async {
        let (never, continuation) = AsyncStream.makeStream(of: Void.self)
        for await _ in never {}
        continuation.finish()
    }
}

@Suite struct `The end of a member` {
    @Test(.timeLimit(.minutes(1)))
    func `is seen while another that started with it lives`() async throws {
        for _ in 0..<400 {
            let living = Task {
                return try await sleeping("600").run { _ in }
            }
            #expect(try await sleeping("0").run { _ in } == .exited(0))
            living.cancel()
            #expect(try await living.value == .killed(signal: SIGTERM))
        }
    }

    private func sleeping(_ seconds: String) -> MemberProcess {
        MemberProcess(executable: "/bin/sleep", arguments: [seconds], timeout: .seconds(10))
    }
}

@Suite(.serialized) struct `Signals that end a process` {
    @Test(.timeLimit(.minutes(1)), arguments: [SIGINT, SIGTERM])
    func `are waited for instead`(number: Int32) async {
        let signals = Signals(SIGINT, SIGTERM)
        kill(getpid(), number)
        await signals.wait()
    }

    @Test(.timeLimit(.minutes(1))) func `need not come`() async {
        let signals = Signals(SIGINT, SIGTERM)
        let waiting = Task { _ = await signals.wait() }
        waiting.cancel()
        await waiting.value
    }
}
