import AviaryKit
import CCurl
import Foundation
import Synchronization

/// Keeps connections open. Each running request has a thread.
///
/// On Linux, `URLSession` cannot trust a private authority, and AsyncHTTPClient adds minutes to a build.
final class CurlTransport: AviaryTransport {
    /// libcurl's multi handle, which owns the open connections. One request uses it at a time.
    private final class Line: @unchecked Sendable {
        private static let start: CURLcode = curl_global_init(Int(CURL_GLOBAL_SSL))
        let handle: UnsafeMutableRawPointer? = Line.start == CURLE_OK ? curl_multi_init() : nil

        deinit { curl_multi_cleanup(handle) }
    }

    private let files: CurlTransfer.Files
    private let idle: Mutex<[Line]> = Mutex([])

    init(cacert: String?, certificate: String?) { files = (cacert, certificate) }

    func send(_ request: Request, to endpoint: Endpoint, patience: Duration) async -> Result<
        Answer, TransportFailure
    > {
        let line = idle.withLock { $0.popLast() } ?? Line()
        defer { idle.withLock { if $0.count < 16 { $0.append(line) } } }
        let transfer = CurlTransfer(request, endpoint, files, patience)
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                Thread.detachNewThread {
                    continuation.resume(returning: transfer.run(on: line.handle))
                }
            }
        } onCancel: {
            transfer.isCancelled.store(true, ordering: .relaxed)
            curl_multi_wakeup(line.handle)
        }
    }
}
