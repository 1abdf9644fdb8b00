package import HTTPServer
import Jute
import Synchronization

/// Chooses the value of the header `Request-Id`: the client's own value, or a new one.
///
/// A new value is the sum of a counter and a random number. Each process chooses its random number
/// at its start, so it is very unlikely that two nodes choose the same value.
package struct RequestIDs: ~Copyable, Sendable {
    private let process = UInt64.random(in: .min ... .max) << 24
    private let counter = Atomic<UInt64>(0)

    fileprivate static let maxLength = 128

    /// Chooses the id of a request.
    ///
    /// - Parameter headers: The request's header fields. The client's `Request-Id` is used only if
    ///   it has 1 to 128 printable ASCII characters and no spaces.
    /// - Returns: The client's own id, or a new one.
    package func id(for headers: HTTPHeaders) -> RequestID {
        if let own = headers["Request-Id"], (1...RequestIDs.maxLength).contains(own.count),
            own.allSatisfy({ (0x21...0x7E).contains($0) })
        {
            return .stated(Array(own))
        }
        let number = counter.add(1, ordering: .relaxed).newValue
        return .counted(process &+ number)
    }
}

package enum RequestID: Sendable {
    case stated([UInt8])
    case counted(UInt64)

    var text: [UInt8] { [UInt8](reserving: RequestIDs.maxLength, write) }

    func write(to text: inout ByteCursor) {
        switch self {
        case .stated(let bytes): text.put(bytes: bytes)
        case .counted(let number): text.put(hexadecimal: number)
        }
    }
}
