private import CMicroHTTPD
private import Glibc

/// The library's objects for small answers that were sent.
///
/// Making and freeing one costs a fifth of a GET, because the library allocates three blocks for each
/// header field. But most answers have the shape of an earlier one: the same names, and values and a
/// body of the same lengths. They overwrite its bytes. Used only on the loop's thread.
final class ReplyPool {
    /// The library does not promise that its copies of header fields may be changed.
    /// `scripts/with-each-library` tests these versions.
    static let testedLibraries: [String] = ["0.9.75", "1.0.1"]

    private var buckets: [[PooledReply]] = Array(repeating: [], count: 256)
    private var count: Int = 0
    /// The library would format the date for each answer.
    private var date: [UInt8] = []
    private var second: Int = 0
    private static let maxReplies: Int = 1_024

    /// Nil if the pool is not tested with the library that is loaded.
    init?(_ configuration: HTTPServerConfiguration) {
        if !configuration.librariesWithReplyPool.contains(Daemon.libraryVersion) { return nil }
    }

    /// Nil if the answer is not of a kind that is worth keeping.
    func take(for response: borrowing HTTPResponse) -> PooledReply? {
        guard response.body.count <= 2_048, response.headers.block.count <= 1_024,
            !response.closesConnection
        else { return nil }
        let bucket = (response.body.count + 37 * response.headers.block.count) & 255
        if let reply = buckets[bucket].popLast() {
            count -= 1
            if reply.overwrite(with: response) { return withCurrentDate(reply) }
        }
        return PooledReply(response, bucket: bucket).map(withCurrentDate)
    }

    @inline(__always) private func withCurrentDate(_ reply: PooledReply) -> PooledReply {
        let now = time(nil)
        guard reply.second != now else { return reply }
        if second != now {
            (second, date) = (now, [])
            appendDate(to: &date)
        }
        reply.second = now
        reply.date?.copyBytes(from: date.prefix(PooledReply.firstDate.utf8.count))
        return reply
    }

    /// Called when the library has ended the request that the reply has answered.
    func giveBack(_ reply: PooledReply) {
        if count == Self.maxReplies { (buckets, count) = (buckets.map { _ in [] }, 0) }
        buckets[reply.bucket].append(reply)
        count += 1
    }
}

final class PooledReply {
    /// The library's copy of a field. The sizes include the NUL.
    fileprivate typealias Field = (
        name: UnsafePointer<CChar>, nameBytes: Int, value: UnsafeMutablePointer<CChar>,
        valueBytes: Int
    )

    let handle: OpaquePointer
    fileprivate let bucket: Int
    private let omitsLength: Bool
    private let body: UnsafeMutableRawBufferPointer
    private var fields: [Field] = []
    private var fieldBytes: Int = 0
    /// The library's copy of the date, and the time that it shows.
    fileprivate private(set) var date: UnsafeMutableRawBufferPointer?
    fileprivate var second: Int = 0
    fileprivate static let firstDate: String = "Thu, 01 Jan 1970 00:00:00 GMT"

    fileprivate init?(_ response: borrowing HTTPResponse, bucket: Int) {
        guard let memory = malloc(response.body.count + 1) else { return nil }
        guard
            let handle = MHD_create_response_from_buffer_with_free_callback(
                response.body.count, memory, { free($0) })
        else {
            free(memory)
            return nil
        }
        self.handle = handle
        self.bucket = bucket
        omitsLength = response.status == 304
        if omitsLength { CMicroHTTPDOmitLength(handle) }
        body = UnsafeMutableRawBufferPointer(start: memory, count: response.body.count)
        response.body.withUnsafeBytes(body.copyMemory)
        response.headers.forEachField {
            MHD_add_response_header(handle, $0.baseAddress, $1.baseAddress)
        }
        fields.reserveCapacity(12)
        withUnsafeMutablePointer(to: &fields) {
            _ = MHD_get_response_headers(handle, collectReplyField, $0)
        }
        fieldBytes = fields.reduce(0) { $0 + $1.nameBytes + $1.valueBytes }
        MHD_add_response_header(handle, "Date", Self.firstDate)
        date = MHD_get_response_header(handle, "Date").map {
            UnsafeMutableRawBufferPointer(start: .init(mutating: $0), count: strlen($0))
        }
    }

    deinit { MHD_destroy_response(handle) }

    /// - Returns: False if the answer has another shape. This reply is then useless.
    fileprivate func overwrite(with response: borrowing HTTPResponse) -> Bool {
        guard response.body.count == body.count, response.headers.block.count == fieldBytes,
            omitsLength == (response.status == 304)
        else {
            return false
        }
        response.body.withUnsafeBytes(body.copyMemory)
        return response.headers.block.withUnsafeBytes { block in
            guard var next = block.baseAddress?.assumingMemoryBound(to: CChar.self) else {
                return true
            }
            for field in fields {
                let value = next + field.nameBytes
                guard memcmp(next, field.name, field.nameBytes) == 0,
                    strlen(value) + 1 == field.valueBytes
                else { return false }
                field.value.update(from: value, count: field.valueBytes)
                next = value + field.valueBytes
            }
            return true
        }
    }
}

private func collectReplyField(
    _ context: UnsafeMutableRawPointer?, _ kind: MHD_ValueKind, _ name: UnsafePointer<CChar>?,
    _ value: UnsafePointer<CChar>?
) -> MHD_Result {
    guard let context, let name, let value else { return .NO }
    context.assumingMemoryBound(to: [PooledReply.Field].self).pointee.append(
        (name, strlen(name) + 1, UnsafeMutablePointer(mutating: value), strlen(value) + 1))
    return .YES
}
