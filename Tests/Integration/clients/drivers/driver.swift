// Runs the commands of test_scenarios.py.

import AviaryClient
import Foundation

@main struct Driver: Sendable {
    let aviary: EnsembleClient
    let sessionTimeout: Duration
    let words: [String]

    static func main() throws {
        let seconds = CommandLine.arguments.compactMap(Int.init).map { Duration.seconds($0) }
        let aviary = try EnsembleClient(timeout: seconds[0])
        while let line = readLine() {
            let words = try JSONDecoder().decode([String].self, from: Data(line.utf8))
            let driver = Driver(aviary: aviary, sessionTimeout: seconds[1], words: words)
            Task.detached {
                do {
                    try await driver.obey(words[1], words[2], Array(words[3...]))
                    try driver.say("done", as: "end")
                } catch let error as AviaryError {
                    let code =
                        error.code
                        ?? (error.kind == .outcomeUnknown ? "unavailable" : "\(error.kind)")
                    try driver.say("\(code) \(error.outcome.rawValue)", as: "end")
                }
            }
        }
    }

    func say(_ value: some Encodable, as kind: String = "value") throws {
        let json = String(decoding: try JSONEncoder().encode(value), as: UTF8.self)
        FileHandle.standardOutput.write(Data("[\"\(words[0])\",\"\(kind)\",\(json)]\n".utf8))
    }

    func hold(_ lock: AviaryLock) async throws {
        try say(lock.fence)
        do { try await Task.sleep(for: .seconds(1_000)) } catch { try say(lock.isHeld) }
    }

    func obey(_ name: String, _ path: String, _ rest: [String]) async throws {
        switch name {
        case "get": try await say(aviary.get(path)?.text)
        case "children": try await say(aviary.children(of: path))
        case "leader": try await say(aviary.leader(of: path))
        case "set": try await say(aviary.set(path, rest[0], fence: rest.dropFirst().first).zxid)
        case "append":
            for n in 0..<(Int(rest[0]) ?? 0) {
                try await say(aviary.create(path, "\(n)", sequential: true).path)
            }
        case "protect":
            let acl = [ACLEntry(scheme: "ip", id: "127.0.0.1", perms: [.read])]
            try await aviary.set(path + "/set", bytes: [0xFF], acl: acl)
            try await aviary.create(path + "/create", "ü", acl: acl)
            try await aviary.patchDocument(path, ["patch": "1"], acl: acl)
            try await aviary.transaction([ZnodeOperation(.put, path + "/put", acl: acl)])
            try await aviary.withRegistration(path + "/register", "up", acl: acl) {
                try say("registered")
                try await Task.sleep(for: .seconds(600))
            }
        case "swap":
            guard let znode = try await aviary.get(path) else { return }
            for _ in 0..<2 {
                try await say(
                    aviary.set(path, bytes: znode.bytes.reversed(), ifMatch: znode.tag).path)
            }
        case "delete": try await aviary.delete(path, recursive: true)
        case "move":
            try await aviary.transaction([
                .init(.put, rest[0], rest[1]), .init(.check, path, rest[1]), .init(.delete, path),
            ])
        case "document":
            let values = try rest.map {
                try JSONDecoder().decode(DocumentValue.self, from: Data($0.utf8))
            }
            try await aviary.putDocument(path, values[0])
            try await aviary.patchDocument(path, values[1])
            let found = try await aviary.getDocument(path)
            try say(found?.value)
        case "live": for try await value in aviary.live(path) { try say(value) }
        case "events":
            for try await event in aviary.events(path, since: rest[0]) { try say(event.path) }
        case "session":
            try await aviary.withSession { session in
                try await aviary.set(path, session: session)
                try await say(aviary.get(path)?.stat.ephemeralOwner == session.id)
            }
        case "attempt": try await aviary.withLock(path, wait: .zero) { try say($0.isHeld) }
        case "lock": try await aviary.withLock(path, sessionTimeout: sessionTimeout, hold)
        case "elect":
            try await aviary.withLeadership(
                path, value: rest[0], sessionTimeout: sessionTimeout, hold)
        default:
            try await aviary.withRegistration(path, "here", sessionTimeout: sessionTimeout) {
                try say(true)
                try await Task.sleep(for: .seconds(Int(rest[0]) ?? 0))
            }
        }
    }
}
