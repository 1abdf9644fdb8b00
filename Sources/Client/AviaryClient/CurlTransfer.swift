import AviaryKit
import CCurl
import Foundation
import Synchronization

/// One request. Only the transport's thread uses the variables.
final class CurlTransfer: @unchecked Sendable {
    typealias Files = (cacert: String?, certificate: String?)

    let isCancelled: Atomic<Bool> = Atomic(false)
    private let request: Request
    private let endpoint: Endpoint
    private let files: Files
    private let attemptTimeout: Duration
    let handle: UnsafeMutableRawPointer? = curl_easy_init()
    private var fields: UnsafeMutablePointer<curl_slist>?
    private var answer: Answer = Answer()
    private(set) var hasStarted: Bool = false
    private var wasSent: Bool = false
    private var heardAt: ContinuousClock.Instant = .now

    init(request: Request, endpoint: Endpoint, files: Files, attemptTimeout: Duration) {
        self.request = request
        self.endpoint = endpoint
        self.files = files
        self.attemptTimeout = attemptTimeout
    }

    var isShort: Bool { request.patience == nil }

    var timeLeft: Duration { heardAt + attemptTimeout - .now }

    /// Why the transfer must end without an answer.
    var interruption: CURLcode? {
        if isCancelled.load(ordering: .relaxed) { return CURLE_ABORTED_BY_CALLBACK }
        return timeLeft > .zero ? nil : CURLE_OPERATION_TIMEDOUT
    }

    /// Returns nil, or why the transfer cannot start.
    func start(on multi: UnsafeMutableRawPointer?) -> CURLcode? {
        if let failure = configure().first(where: { $0 != CURLE_OK }) { return failure }
        hasStarted = curl_multi_add_handle(multi, handle) == CURLM_OK
        return hasStarted ? nil : CURLE_FAILED_INIT
    }

    func finish(_ code: CURLcode, on multi: UnsafeMutableRawPointer?) -> Result<
        Answer, TransportFailure
    > {
        defer {
            if hasStarted { curl_multi_remove_handle(multi, handle) }
            curl_easy_cleanup(handle)
            curl_slist_free_all(fields)
        }
        answer.status = aviary_curl_get_number(handle, CURLINFO_RESPONSE_CODE)
        if code == CURLE_OK { return .success(answer) }
        let reason =
            code == CURLE_ABORTED_BY_CALLBACK
            ? "the connection was closed" : String(cString: curl_easy_strerror(code))
        if wasSent {
            var failure = TransportFailure(stage: .sent, reason: reason)
            failure.isOfOldConnection =
                code == CURLE_ABORTED_BY_CALLBACK && !isCancelled.load(ordering: .relaxed)
            return .failure(failure)
        }
        let refusals = [
            CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_CACERT_BADFILE, CURLE_SSL_CERTPROBLEM,
        ]
        return .failure(
            refusals.contains(code)
                ? .init(stage: .refusedCertificate, reason: reason + "; check cacert")
                : .init(stage: .connecting, reason: reason))
    }

    private func configure() -> [CURLcode] {
        // A semicolon stands for an empty value. With a colon, libcurl would drop the field.
        for (name, value) in request.headers {
            fields = curl_slist_append(fields, value.isEmpty ? "\(name);" : "\(name): \(value)")
        }
        fields = curl_slist_append(fields, "Expect:")
        let texts: [(CURLoption, String?)] = [
            (CURLOPT_URL, "\(endpoint)\(request.target)"),
            (CURLOPT_CUSTOMREQUEST, request.method.rawValue),
            (CURLOPT_CAINFO, files.cacert), (CURLOPT_SSLCERT, files.certificate),
            (CURLOPT_ACCEPT_ENCODING, ""),
            // A proxy for the internet must not get the token.
            (CURLOPT_PROXY, ""),
        ]
        let numbers: [(CURLoption, Int)] = [
            (CURLOPT_NOSIGNAL, 1), (CURLOPT_CONNECTTIMEOUT_MS, 3_000),
            (CURLOPT_NOBODY, request.method == .HEAD ? 1 : 0),
            // An old connection may just be closing.
            (CURLOPT_FRESH_CONNECT, request.isRepeatable ? 0 : 1),
            (CURLOPT_POSTFIELDSIZE, request.body.count),
        ]
        var codes = numbers.map { aviary_curl_set_number(handle, $0, $1) }
        // CURLOPT_QUICK_EXIT, which libcurl has since 7.87. Without it, ending a transfer waits for its
        // DNS lookup, and holds up all others.
        aviary_curl_set_number(handle, CURLoption(322), 1)
        for case (let option, let text?) in texts {
            codes.append(aviary_curl_set_pointer(handle, option, text))
        }
        // Otherwise the system's authorities would be trusted too. Not every libcurl has such a folder.
        if files.cacert != nil { aviary_curl_set_pointer(handle, CURLOPT_CAPATH, nil) }
        if request.method != .GET, request.method != .HEAD {
            codes.append(
                aviary_curl_set_pointer(handle, CURLOPT_COPYPOSTFIELDS, request.body + [0]))
        }
        let context = Unmanaged.passUnretained(self).toOpaque()
        return codes + [
            aviary_curl_set_pointer(handle, CURLOPT_HTTPHEADER, fields),
            aviary_curl_set_pointer(handle, CURLOPT_HEADERDATA, context),
            aviary_curl_set_pointer(handle, CURLOPT_WRITEDATA, context),
            aviary_curl_set_pointer(handle, CURLOPT_PREREQDATA, context),
            // If an old connection breaks, libcurl sends a copy. The client would not know of the first one.
            aviary_curl_set_before_request(handle) { context, _, _, _, _ in
                guard let context else { return CURL_PREREQFUNC_ABORT }
                let transfer = Unmanaged<CurlTransfer>.fromOpaque(context).takeUnretainedValue()
                return exchange(&transfer.wasSent, with: true)
                    ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK
            },
            aviary_curl_set_receiver(handle, CURLOPT_HEADERFUNCTION) {
                CurlTransfer.appendReceived($0, count: $1 * $2, context: $3, isBody: false)
            },
            aviary_curl_set_receiver(handle, CURLOPT_WRITEFUNCTION) {
                CurlTransfer.appendReceived($0, count: $1 * $2, context: $3, isBody: true)
            },
        ]
    }

    private static func appendReceived(
        _ start: UnsafeMutablePointer<CChar>?, count: Int, context: UnsafeMutableRawPointer?,
        isBody: Bool
    ) -> Int {
        guard let context else { return 0 }
        let transfer = Unmanaged<CurlTransfer>.fromOpaque(context).takeUnretainedValue()
        let bytes = UnsafeRawBufferPointer(start: start, count: count)
        transfer.heardAt = .now
        if isBody {
            transfer.answer.body += bytes
        } else if case let parts = String(decoding: bytes, as: UTF8.self).split(
            separator: ":", maxSplits: 1), parts.count == 2
        {
            transfer.answer.headers.append(
                (String(parts[0]), parts[1].trimmingCharacters(in: .whitespacesAndNewlines)))
        }
        return count
    }
}
