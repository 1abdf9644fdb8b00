package import APITypes
import Dispatch
import HTTPServer
import JSON
import Jute
import Node
import NodeCore
package import Pipeline
import Routes
import Storage

/// `/v1/snapshots`.
package struct SnapshotsResource: Sendable {
    let node: any NodeInterface
    let snapshots: SnapshotCatalog
    let downloads: ConcurrencyLimit

    /// Snapshot files are read on this queue, because reading blocks the thread.
    private let readingFiles = DispatchQueue(label: "aviary.snapshots.read", qos: .utility)

    /// `GET /v1/snapshots`, for administrators: the snapshots in the data directory.
    package func listSnapshots(_ call: Call) throws(Problem) -> Reply {
        readInBackground(call, { () throws(StorageError) in try snapshots.list() }) { entries in
            call.json(zxid: node.servedZxid, reserving: 64 + 256 * entries.count) { json in
                json.objects("snapshots", elements: entries) { $1.write(to: &$0) }
            }
        }
    }

    /// `POST /v1/snapshots`: writes a snapshot of the present state, while other writes continue.
    package func takeSnapshot(_ call: Call) throws(Problem) -> Reply {
        try node.checkServing()
        return .after({ node.takeSnapshot(complete: $0) }) { outcome in
            let problem: Problem
            switch outcome {
            case .saved(let zxid):
                return self.readInBackground(
                    call, { () throws(StorageError) in try snapshots.open(zxid)?.entry }
                ) { entry throws(Problem) in
                    guard let entry else { throw Problem(.noSnapshot) }
                    var response = call.json(status: 201, zxid: zxid, entry.write)
                    response.headers.add("Location", "/v1/snapshots/\(zxid)")
                    return response
                }
            case .busy: problem = Problem(.snapshotRunning)
            case .unavailable: problem = Problem(.stopping)
            case .failed(let reason): problem = Problem(.noSpace, "The snapshot failed: \(reason)")
            }
            return .later { $0.resumeLater { () throws(Problem) in throw problem } }
        }
    }

    /// `GET /v1/snapshots/{zxid}`: the file itself.
    package func readSnapshot(_ call: Call) throws(Problem) -> Reply {
        guard case .snapshot(let zxid) = call.match.target else { throw Problem(.noSnapshot) }
        let condition = try ReadCondition(headers: call.headers)
        // Take the slot first, because the open file may wait in a queue.
        let slot = try downloads.take(for: call.credentials)
        return readInBackground(call, { () throws(StorageError) in try snapshots.open(zxid) }) {
            found throws(Problem) in
            guard let (entry, file) = found else { throw Problem(.noSnapshot) }
            return try self.download(entry, file: file, in: slot, condition: condition, for: call)
        }
    }

    private func download(
        _ entry: CatalogEntry, file: any DiskFile, in slot: ConcurrencyLimit.Slot,
        condition: ReadCondition, for call: Call
    ) throws(Problem) -> HTTPResponse {
        let tag = EntityTag(opaque: Array(entry.sha256.hexadecimal.utf8))
        if let known = try call.notModifiedResponse(tag, condition, zxid: node.servedZxid) {
            return known
        }
        var headers = call.responseHeaders(zxid: node.servedZxid)
        headers.add("ETag", bytes: tag.text)
        headers.add("Content-Type", "application/octet-stream")
        headers.add("X-Content-Type-Options", "nosniff")
        headers.add(
            "Content-Disposition",
            #"attachment; filename="\#(SnapshotName(entry.zxid).fileName)""#)
        // RFC 9530 defines this header: the SHA-256 of the file.
        headers.add("Repr-Digest", "sha-256=:\(Base64.encode(entry.sha256.bytes)):")
        return HTTPResponse(
            status: 200, headers: headers,
            stream: HTTPBodyStream(file, sizeBytes: entry.sizeBytes, to: call, in: slot))
    }

    /// Reads files on a separate queue, then answers.
    private func readInBackground<Answer: Sendable>(
        _ call: Call, _ read: @escaping @Sendable () throws(StorageError) -> Answer,
        answer: @escaping @Sendable (Answer) throws(Problem) -> HTTPResponse
    ) -> Reply {
        .later { pending in
            readingFiles.async {
                let result = Result { () throws(StorageError) in try read() }
                pending.resumeLater { () throws(Problem) in
                    switch result {
                    case .success(let found): return .now(try answer(found))
                    case .failure(let error):
                        throw Problem(.internalError, "The snapshots cannot be read: \(error)")
                    }
                }
            }
        }
    }
}

extension CatalogEntry {
    /// Writes the JSON members of the entry. The caller begins and ends the JSON object.
    fileprivate func write(to json: inout JSONWriter) {
        json.member("zxid", zxid)
        json.member("bytes", sizeBytes)
        json.member("time", time)
        json.member("digest", digest.map { Zxid(rawValue: Int64(bitPattern: $0)) })
        json.member("sha256", sha256.hexadecimal)
    }
}
