package import APITypes
import HTTPServer
import Jute

// Header fields that almost every answer has are written in place. Their values must not be empty,
// and must have no control characters.

extension HTTPResponseHeaders {
    @inline(__always) mutating func add(
        _ name: StaticString, atMost count: Int, _ value: (inout ByteCursor) -> Void
    ) {
        block.append(reserving: name.utf8CodeUnitCount + count + 2) { $0.field(name, value) }
    }

    package mutating func add(_ tag: EntityTag) {
        add("ETag", atMost: tag.maxBytes, tag.write)
    }
}

extension ByteCursor {
    /// Writes a field of `HTTPResponseHeaders.block`.
    @inline(__always) mutating func field(_ name: StaticString, _ value: (inout ByteCursor) -> Void)
    {
        put(name)
        put("\0")
        value(&self)
        put("\0")
    }
}
