import Testing
import Zab

@testable import Access
@testable import Settings

@Suite struct `A bad configuration stops the start with one line that says` {
    @Test(arguments: [
        ("tickTime=abc", "must be a whole number of milliseconds from 1 to 2147483647"),
        ("tickTime=0", "must be a whole number of milliseconds from 1 to 2147483647"),
        ("tickTime=-5", "must be a whole number of milliseconds from 1 to 2147483647"),
        ("tickTime=fast", "must be a whole number of milliseconds from 1 to 2147483647"),
        ("syncLimit=1e3", "must be a whole number of ticks from 1 to 1000000"),
        ("clientPort=65536", "must be a whole number from 0 to 65535"),
        ("backup.keep=0", "must be a whole number, at least 1"),
        ("backup.interval=500ms", "must be a duration of at least 1s, such as 30m, 6h or 1d"),
        ("sslQuorum=maybe", "must be true or false"),
        ("peerType=leader", "must be participant or observer"),
        ("http.port=http", "must be a whole number from 0 to 65535"),
        ("http.address=a b", "must be a host name or an IP address"),
        ("http.insecure=2", "must be true or false"),
        ("http.hosts=a:80", "must be host names without ports, separated by commas"),
        (
            "http.cors.origins=*",
            "must be origins such as https://example.org:8443, separated by commas"
        ),
        ("http.wait.max=1y", "must be a duration such as 500ms, 30s, 5m, 2h or 7d"),
        ("http.wait.max=0", "must be a duration such as 500ms, 30s, 5m, 2h or 7d"),
        (
            "http.wait.max=9223372036854775807d",
            "must be a duration such as 500ms, 30s, 5m, 2h or 7d"
        ),
        ("http.waits.max=0", "must be a whole number from 1 to 100000000"),
        (
            "history.retention.bytes=4XB",
            "must be a size such as 512MiB or 4GiB, or a number of bytes"
        ),
        (
            "history.retention.bytes=9999999TiB",
            "must be a size such as 512MiB or 4GiB, or a number of bytes"
        ),
        ("cluster.id=a b", "must be 1 to 64 letters, digits, dots, dashes or underscores"),
        ("myid=300", "must be a whole number from 0 to 254"),
        ("server.300=a:1:2", "the number in the key must be from 0 to 254"),
        ("server.x=a:1:2", "the number in the key must be from 0 to 254"),
        ("server.1=a:1:1", "the quorum port and the election port must differ"),
        ("server.1=a:1:2:boss", "the role must be participant or observer, not boss"),
        (
            "server.1=a:1:2|b:1:2",
            "several addresses of one server (`|`) are not supported yet"
        ),
        (
            "server.1=a:1",
            "must be host:quorumPort:electionPort[:participant|observer][;[host:]clientPort], "
                + "with ports from 1 to 65535"
        ),
        ("group.1=1,2", "must be server numbers separated by colons"),
        ("weight.1=-1", "must be a whole number from 0 to 1000000"),
        (
            "backup.count=1",
            "there is no such key; known keys: backup.directory, backup.interval, backup.keep, backup.expected"
        ),
        (
            "cluster.name=a",
            "there is no such key; known keys: cluster.id, cluster.managed, cluster.declared, cluster.ca, cluster.silenceLimit, cluster.preferredLeader, cluster.alarmTime, cluster.maxbufferConfirmed"
        ),
        (
            "ssl.quorum.clientAuth=none",
            "is not supported yet with a value other than need: remove the line, because every member has a certificate"
        ),
        ("http.anonymous=admin", "must be one of none, read, write"),
    ])
    func `the file, the line, the key and what is allowed`(line: String, problem: String) {
        #expect(refusal(of: "# a comment", line) == "n1.cfg:2: \(line): \(problem)")
    }

    @Test func `no secret`() {
        #expect(
            refusal(of: "http.token=secret")
                == "n1.cfg:1: http.token: must be at least 8 visible ASCII characters")
        #expect(
            refusal(of: "DigestAuthenticationProvider.superDigest=secret")?.contains("secret")
                == false)
    }

    @Test func `the environment variable`() {
        #expect(
            refusal(environment: ["AVIARY_HTTP_PORT": "tcp://10.0.0.1:7181"])
                == "environment variable AVIARY_HTTP_PORT: http.port=tcp://10.0.0.1:7181: "
                + "must be a whole number from 0 to 65535")
        #expect(
            refusal(environment: ["AVIARY_HISTORY_SIZE": "1"])
                == "environment variable AVIARY_HISTORY_SIZE: there is no such key; known keys: "
                + "AVIARY_HISTORY_RETENTION_TIME, AVIARY_HISTORY_RETENTION_BYTES")
    }

    @Test(arguments: [
        (["--http-port", "x"], "--http-port: http.port=x: must be a whole number from 0 to 65535"),
        (["--http-port"], "--http-port: needs a value"),
        (["--http-ports=1"], "--http-ports: is not a flag of Aviary"),
        (["serve"], "serve: is not a flag of Aviary"),
        ([""], ": is not a flag of Aviary"),
        (["--server-1=a"], "--server-1: server.1=a: must be \(Server.form), "),
    ])
    func `the flag`(arguments: [String], expected: String) {
        #expect(refusal(arguments: arguments)?.hasPrefix(expected.trimmingSuffix(", ")) == true)
    }

    @Test func `a bad value also where another one overrides it`() {
        #expect(refusal(of: "tickTime=x", arguments: ["--tick-time=5"]) != nil)
    }

    @Test(arguments: [
        (
            ["server.1=a:1:2:observer"],
            "n1.cfg:1: server.1: at least one server must be a participant"
        ),
        (
            ["server.1=a:1:2", "server.2=a:2:3"],
            "n1.cfg:2: server.2: a:2 is already used by server.1"
        ),
        (
            ["server.1=a:1:2", "server.2=b:1:2", "group.1=1"],
            "n1.cfg:2: server.2: must be in exactly one group"
        ),
        (
            ["server.1=a:1:2", "group.1=1", "group.2=1"],
            "n1.cfg:3: group.2: server.1 is in group.1 already"
        ),
        (
            ["server.1=a:1:2", "group.1=1:2"],
            "n1.cfg:2: group.1: server.2 is not a participant"
        ),
        (
            ["server.1=a:1:2", "weight.1=2"],
            "n1.cfg:2: weight.1: has no effect without group lines"
        ),
        (
            ["server.1=a:1:2", "group.1=1", "weight.1=0"],
            "n1.cfg:3: weight.1: at least one participant must have a weight above 0"
        ),
        (
            ["minSessionTimeout=90000"],
            "n1.cfg:1: minSessionTimeout: maxSessionTimeout (20 ticks unless set) must not be "
                + "below minSessionTimeout"
        ),
        (
            ["server.1=localhost:1:7181"],
            "http.port: 7181 is already used by server.1"
        ),
        (["clientPort=7181"], "n1.cfg:1: clientPort: 7181 is already used by http.port"),
    ])
    func `what two values say against each other`(lines: [String], expected: String) {
        #expect(refusal(of: lines.joined(separator: "\n"), "\nmyid=1") == expected)
    }
}

@Suite struct `A port that others reach is never open by accident` {
    @Test(arguments: ["0.0.0.0", "::", "[::]", "192.168.1.4", "aviary.test", "127.0.0.1.test"])
    func `it needs TLS or http insecure, and has no anonymous clients`(host: String) throws {
        #expect(
            refusal(of: "http.address=\(host)")?.hasPrefix(
                "n1.cfg:1: http.address: other machines reach ") == true)
        #expect(refusal(of: "http.address=\(host)", "\nhttp.token=0123456789") != nil)
        let (_, warnings) = try load("http.address=\(host)", "http.insecure=true")
        #expect(warnings == ["http.insecure: tokens and values travel in clear text"])
        #expect(try load("http.address=\(host)", "http.tls.certificate=a.pem").warnings.isEmpty)
    }

    @Test func `members on other machines need TLS or quorum insecure`() throws {
        let stores = "ssl.quorum.keyStore.location=a\nssl.quorum.trustStore.location=b\n"
        for ensemble in [
            "server.1=10.0.0.1:1:2", "server.1=localhost:1:2\nquorumListenOnAllIPs=true",
        ] {
            func problem(_ lines: String) -> String? {
                refusal(of: "\(ensemble)\nmyid=1\n\(lines)")
            }
            #expect(problem("")?.contains("needs sslQuorum=true, or quorum.insecure=true") == true)
            #expect(problem("quorum.insecure=true") == nil)
            #expect(problem("sslQuorum=true")?.contains("keyStore.location") == true)
            #expect(problem(stores + "sslQuorum=true") == nil)
            #expect(problem(stores + "sslQuorum=true\nportUnification=true") != nil)
        }
    }

    @Test(arguments: ["127.0.0.1", "127.1.2.3", "localhost", "LocalHost", "::1", "[::1]"])
    func `loopback needs nothing`(host: String) throws {
        #expect(try load("http.address=\(host)").warnings.isEmpty)
    }

    @Test func `members on other machines cannot reach loopback`() throws {
        func warnings(_ hosts: [String], _ address: String) throws -> [String] {
            let servers = hosts.enumerated().map { index, host in
                "server.\(index + 1)=\(host):\(2 * index + 1):\(2 * index + 2)"
            }
            return try load(
                servers.joined(separator: "\n"), "myid=1", "http.address=\(address)",
                "http.tls.certificate=a.pem", "quorum.insecure=true"
            ).warnings.filter { !$0.hasPrefix("quorum.insecure") }
        }
        let machines = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
        #expect(
            try warnings(machines, "127.0.0.1") == [
                "http.address is 127.0.0.1: members on other machines cannot reach it, so they do "
                    + "not learn when a disk of this server is full"
            ])
        #expect(try warnings(machines, "10.0.0.1").isEmpty)
        for machine in ["127.0.0.1", "10.0.0.1"] {
            let together = [String](repeating: machine, count: 3)
            #expect(try warnings(together, "127.0.0.1").isEmpty)
        }
    }
}

extension String {
    fileprivate func trimmingSuffix(_ suffix: String) -> String {
        hasSuffix(suffix) ? String(dropLast(suffix.count)) : self
    }
}
