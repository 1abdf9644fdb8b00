import ArgumentParser
import AviaryKit
import JSON
import Jute
import Storage
import Synchronization

struct SnapshotCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot",
        abstract: "Save a verified backup of the whole tree (administrators).",
        discussion: """
            It has every write that was acknowledged before. FILE is replaced only after the download \
            has been loaded and checked. `aviary import` and `aviary data restore` read it.

              aviary snapshot backup-$(date +%F).snap
            """)

    @Argument(help: "The file to write.", completion: .file()) var file: String
    @Flag(help: "Accept the state of one node. This also works without a quorum.") var local: Bool =
        false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { !local }

    func validate() throws {
        if file == "-" {
            throw ValidationError("A snapshot is checked after its download, so it needs a file.")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let new = try NewFile(replacing: file, permissions: 0o600)
        let minCursor = local ? "" : try await client.currentCursor(for: .root)
        let taken = try await withProgress("taking a snapshot") { () throws(AviaryError) in
            try await take(client, through: minCursor)
        }
        let entry = try taken.json()
        try await download(entry, from: taken.endpoint.map { client.pinned($0) } ?? client, to: new)
        try withFileProgress("checking") { disk throws(AviaryError) in
            do {
                _ = try SnapshotStore.verifiedTree(new.temporaryPath, on: disk)
            } catch {
                throw AviaryError(.other, "the snapshot is damaged: \(error)")
            }
        }
        try new.finish()
        if format.json { return output(json: entry) }
        output(
            line:
                "Saved \(file): \(sizeText(entry["bytes"]?.integer ?? 0)), zxid \(entry[cell: "zxid"])."
        )
    }

    private func take(_ client: EnsembleClient, through minCursor: String) async throws(AviaryError)
        -> Answer
    {
        for _ in 0..<120 {
            do {
                let taken = try await client.send(
                    Request(.POST, "/v1/snapshots").repeatable().withLongTimeout())
                // Behind a balancer, this node may be another one, and behind.
                if taken.zxid ?? "" >= minCursor { return taken }
            } catch  where error.knownCode == .snapshotRunning {}
            _ = await pause(.seconds(1))
        }
        throw AviaryError(.unavailable, "the node is behind, or busy with other snapshots")
    }

    private func download(_ entry: JSONValue, from node: EnsembleClient, to new: NewFile)
        async throws(AviaryError)
    {
        let progress = ProgressBar("downloading", total: entry["bytes"]?.integer.map { Int($0) })
        defer { progress.end() }
        let state: Mutex<(hash: SHA256, failure: AviaryError?)> = Mutex((SHA256(), nil))
        var request = Request(.GET, "/v1/snapshots/" + entry[cell: "zxid"])
        request.patience = .seconds(60)
        request.sink = { piece in
            state.withLock { state in
                state.hash.update(piece)
                do throws(AviaryError) { try new.append(piece) } catch { state.failure = error }
            }
            progress.advance(by: piece.count)
        }
        var answer: Answer?
        for attempt in 1...30 where answer == nil {
            // A balancer may need some attempts to find the node that has the file.
            do { answer = try await node.send(request) } catch
                where error.knownCode == .noSnapshot && attempt < 30
            {}
        }
        if let failure = state.withLock({ $0.failure }) { throw failure }
        guard answer?.tag?.contains(state.withLock { $0.hash.finish().hexadecimal }) == true else {
            throw AviaryError(.other, "the download does not have the node's checksum")
        }
    }
}
