/// Keeps an ephemeral znode, and creates it again after an expiry or a deletion.
package struct Registrar: Sendable {
    package typealias Registration = (session: AviarySession, zxid: String?)

    private let client: EnsembleClient
    private let path: String
    let znode: AviaryRegistration
    private let sessionTimeout: Duration

    package init(
        client: EnsembleClient, path: String, value: [UInt8], sessionTimeout: Duration,
        acl: [ACLEntry]?
    ) throws(AviaryError) {
        let client = client.withRandomNodeOrder()
        self.client = client
        self.path = path
        self.sessionTimeout = sessionTimeout
        znode = try AviaryRegistration(client: client, path: path, value: value, acl: acl)
    }

    package func register() async throws(AviaryError) -> Registration {
        let session = try await AviarySession(client, timeout: sessionTimeout)
        do {
            return (session, try await znode.publish(in: session))
        } catch {
            await session.close()
            throw error
        }
    }

    /// Like `register`, but waits for the end of an outage, and reports it once.
    func registerThroughOutages() async throws(AviaryError) -> Registration {
        var (backoff, hasWarned) = (Backoff(), false)
        repeat {
            do {
                return try await register()
            } catch  where error.kind == .unavailable || error.knownCode == .sessionExpired {
                if !Task.isCancelled, !exchange(&hasWarned, with: true) {
                    client.report("no node is available; still trying")
                }
            }
        } while await pause(backoff.next())
        throw .cancelled
    }

    /// Keeps the znode until the task is cancelled, and then removes it.
    package func keepRegistered(_ first: Registration? = nil) -> Task<Void, Never> {
        Task {
            var next: Registration? = if let first { first } else { await registerAgain() }
            while let current = next {
                let restoring = Task { await recreateWhenDeleted(current) }
                while current.session.ending == nil, await pause(.milliseconds(200)) {}
                restoring.cancel()
                if Task.isCancelled { return await current.session.close() }
                client.report("the registration has expired; registering again")
                next = await registerAgain()
            }
        }
    }

    /// Creates the znode again whenever it is missing, until the task is cancelled. If another
    /// process has taken it over, it stays with that process.
    private func recreateWhenDeleted(_ first: Registration) async {
        var zxid = first.zxid
        repeat {
            guard await client.isDeleted(path, after: zxid) else { continue }
            do {
                zxid = try await znode.publish(in: first.session, ifMissing: true)
                client.report("\(path) was deleted; it is registered again")
            } catch {
                let isExpected = [.conflict, .lockLost].contains(error.kind) || Task.isCancelled
                if !isExpected { client.report("\(error)") }
            }
        } while await pause(.seconds(1))
    }

    /// - Returns: Nil if the task is cancelled first.
    package func registerAgain() async -> Registration? {
        var reported = ""
        repeat {
            do {
                return try await registerThroughOutages()
            } catch {
                if !Task.isCancelled, exchange(&reported, with: "\(error)") != reported {
                    client.report(reported)
                }
            }
        } while await pause(.seconds(2))
        return nil
    }
}
