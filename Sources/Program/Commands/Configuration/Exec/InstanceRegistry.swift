import AviaryKit
import Foundation
import JSON
import Jute

/// The folder `instances` below the lock of `exec --rolling`, where each instance keeps its mark in an
/// ephemeral znode. If the folder cannot be read, each instance only holds the lock for longer.
///
/// A mark is named `HOST.PID`. Containers can share both, so an instance whose znode is taken over moves
/// to `HOST.PID.INSTANCE`. One that replaces a killed instance thus gets the plain name at once.
actor InstanceRegistry {
    private let client: EnsembleClient
    private let path: ZnodePath
    /// The path and the program.
    private let service: String
    private let folder: ZnodePath
    private let plainName: String = "\(machineName()).\(getpid())"
    private let instance: String = hexadecimal(.random(in: 0...UInt64.max))
    /// The zxid of the last read of the folder, if another instance had the plain name then.
    private var rivalSeenAt: String?
    private var hasMoved: Bool = false
    private var registration: Task<Void, Never>?
    private var lastRead: DocumentState?

    init(_ client: EnsembleClient, of path: ZnodePath, program: String, lock: ZnodePath) {
        service = "\(path) \(program)"
        self.client = client.withRandomNodeOrder()
        self.path = path
        folder = lock.appending("instances".utf8)
    }

    func publish(_ mark: InstanceMark) async {
        await withdraw()
        guard !Task.isCancelled else { return }
        let text = mark.text(service: service, instance: instance)
        registration = Task {
            do throws(AviaryError) {
                repeat { try await keep(text) } while !Task.isCancelled
            } catch {
                printNotice("warning: the other instances do not learn of this one: \(error)")
            }
        }
    }

    /// Keeps the mark until the task is cancelled, or until the mark must move.
    private func keep(_ text: [UInt8]) async throws(AviaryError) {
        let name = hasMoved ? "\(plainName).\(instance)" : plainName
        let znode = String(decoding: folder.appending(name.utf8).bytes, as: UTF8.self)
        let registrar = try Registrar(
            client: client, path: znode, value: text, sessionTimeout: .seconds(20), acl: nil)
        guard let first = await registrar.registerAgain() else { return }
        let keeping = registrar.keepRegistered(first)
        while await pause(.milliseconds(250)) {
            guard !hasMoved, let rivalSeenAt, rivalSeenAt > first.zxid ?? "" else { continue }
            hasMoved = true
            break
        }
        keeping.cancel()
        await keeping.value
    }

    func withdraw() async { await registration.take()?.stop(within: .seconds(3)) }

    /// Whether another instance has fallen back from this document. False if no node tells it in time.
    func isRefused(_ document: Document) async -> Bool {
        do {
            let marks = try await client.send(
                Request(.GET, "/v1/documents", folder, ["consistency": "local", "values": "text"]),
                within: .seconds(1))
            return try await self.document(at: newest(in: marks).refused) == document
        } catch {
            return false
        }
    }

    /// Reports the newest document with which another instance has lasted, until the task is cancelled.
    func follow(_ report: @Sendable (Document?) -> Void) async {
        var poller = DocumentPoller(
            client,
            confirmed: Request(
                .GET, "/v1/documents", folder, ["consistency": "linearizable", "values": "text"]),
            local: Request(
                .GET, "/v1/documents", folder, ["consistency": "local", "values": "text"]))
        repeat {
            do throws(AviaryError) {
                guard let marks = try await poller.poll() else { continue }
                rivalSeenAt = try hasRival(in: marks) ? marks.zxid : nil
                report(try await document(at: newest(in: marks).lasted))
            } catch  where error.knownCode == .noNode {
                report(nil)
            } catch {
                // The program's own subscription reports outages and refused tokens.
                poller.reset()
                _ = await pause(.seconds(5))
            }
        } while await pause(.milliseconds(250))
    }

    private func newest(in marks: Answer) throws(AviaryError) -> InstanceMark {
        let texts = try Document(marks).children.compactMap { $0.content?.value }
        return InstanceMark(newestOf: texts, service: service, except: instance)
    }

    private func hasRival(in marks: Answer) throws(AviaryError) -> Bool {
        guard let text = try Document(marks)[Array(plainName.utf8)]?.value else { return false }
        return InstanceMark.instance(in: text) != instance
    }

    /// Nil if the history no longer has that state.
    private func document(at zxid: String?) async throws(AviaryError) -> Document? {
        guard let zxid else { return nil }
        if let lastRead, lastRead.zxid == zxid { return lastRead.document }
        do throws(AviaryError) {
            let request = Request(.GET, "/v1/documents", path, ["at": zxid, "values": "text"])
            let document = try Document(await client.send(request, within: .seconds(2)))
            lastRead = DocumentState(document: document, zxid: zxid)
            return document
        } catch  where error.kind != .unavailable {
            return nil
        }
    }
}
