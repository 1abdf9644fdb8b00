import AviaryKit
import CCurl
import Foundation
import Synchronization

/// Keeps connections open. One thread runs all requests, and ends when there are none.
///
/// On Linux, `URLSession` cannot trust a private authority, and AsyncHTTPClient adds minutes to a build.
final class CurlTransport: AviaryTransport {
    private struct Job {
        let transfer: CurlTransfer
        let caller: CheckedContinuation<Result<Answer, TransportFailure>, Never>
    }

    private static let start: CURLcode = curl_global_init(Int(CURL_GLOBAL_SSL))
    /// Further short requests wait for their turn. Subscriptions and renewals never do.
    private static let maxShortRequests: Int = 64

    /// Owns the open connections. Other threads use it only to wake the running one.
    nonisolated(unsafe) private let multi: UnsafeMutableRawPointer? =
        CurlTransport.start == CURLE_OK ? curl_multi_init() : nil
    private let files: CurlTransfer.Files
    private let inbox: Mutex<(jobs: [Job], hasThread: Bool)> = Mutex(([], false))

    /// Has the connections of renewals. Nil in that transport itself.
    private let renewals: CurlTransport?

    init(cacert: String?, certificate: String?, isForRenewals: Bool = false) {
        files = (cacert, certificate)
        renewals =
            isForRenewals
            ? nil : CurlTransport(cacert: cacert, certificate: certificate, isForRenewals: true)
    }

    deinit { curl_multi_cleanup(multi) }

    func send(_ request: Request, to endpoint: Endpoint, patience: Duration) async -> Result<
        Answer, TransportFailure
    > {
        if request.isAboutSession, let renewals {
            return await renewals.send(request, to: endpoint, patience: patience)
        }
        let transfer = CurlTransfer(
            request: request, endpoint: endpoint, files: files, attemptTimeout: patience)
        return await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                let hasThread = inbox.withLock { inbox in
                    inbox.jobs.append(Job(transfer: transfer, caller: caller))
                    return exchange(&inbox.hasThread, with: true)
                }
                if hasThread {
                    curl_multi_wakeup(multi)
                } else {
                    Thread.detachNewThread { self.run() }
                }
            }
        } onCancel: {
            transfer.isCancelled.store(true, ordering: .relaxed)
            curl_multi_wakeup(multi)
        }
    }

    private func run() {
        var jobs: [Job] = []
        while true {
            inbox.withLock { inbox in
                jobs += exchange(&inbox.jobs, with: [])
                inbox.hasThread = !jobs.isEmpty
            }
            if jobs.isEmpty { return }
            let results = driveTransfers(jobs.map(\.transfer))
            let count = jobs.count
            jobs.removeAll { job in
                guard let code = results[job.transfer.handle] ?? job.transfer.interruption else {
                    return false
                }
                job.caller.resume(returning: job.transfer.finish(code, on: multi))
                return true
            }
            if jobs.count == count, let left = jobs.map(\.transfer.timeLeft).min() {
                curl_multi_poll(
                    multi, nil, 0, Int32(max(0, min(left / .milliseconds(1) + 1, 60_000))), nil)
            }
        }
    }

    /// Starts the transfers whose turn it is. Returns the results of those that have ended, by handle.
    private func driveTransfers(_ transfers: [CurlTransfer]) -> [UnsafeMutableRawPointer?: CURLcode]
    {
        var results: [UnsafeMutableRawPointer?: CURLcode] = [:]
        let admitted =
            transfers.filter { !$0.isShort }
            + transfers.filter(\.isShort).prefix(Self.maxShortRequests)
        for transfer in admitted where !transfer.hasStarted {
            results[transfer.handle] = transfer.interruption ?? transfer.start(on: multi)
        }
        var count: Int32 = 0
        if curl_multi_perform(multi, &count) != CURLM_OK {
            for transfer in admitted { results[transfer.handle] = CURLE_ABORTED_BY_CALLBACK }
        }
        while let message = curl_multi_info_read(multi, &count) {
            results[message.pointee.easy_handle] = aviary_curl_result(message)
        }
        return results
    }
}
