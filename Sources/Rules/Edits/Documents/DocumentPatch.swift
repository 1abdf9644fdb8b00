import APITypes
package import Access
import Synchronization

/// The way from an earlier rendering of a document to the present one. All readers who have the
/// earlier one share it.
package final class DocumentPatch: Sendable {
    package struct Body: Sendable {
        package let plain: [UInt8]
        /// Nil if gzip does not pay.
        package let compressed: [UInt8]?
    }

    package static let mediaType: StaticString = "application/merge-patch+json"

    package let base: RenderedDocument
    private let target: RenderedDocument
    private let made: Mutex<Body??> = Mutex(nil)
    private let isDone: Atomic<Bool> = Atomic(false)

    init(from base: RenderedDocument, to target: RenderedDocument) {
        self.base = base
        self.target = target
    }

    /// A longer patch would save little.
    private var maxBytes: Int { min(target.body.count - 1, max(base.body.count / 2, 1_024)) }

    /// With the earlier rendering, and both forms of the patch.
    var memoryBytes: Int { base.memoryBytes + 2 * maxBytes }

    /// Whether `body` returns at once.
    package var isQuick: Bool {
        isDone.load(ordering: .acquiring) || base.body.count + target.body.count <= InlineWork.bytes
    }

    /// Nil if the reader needs the whole document. A patch names deleted members, and confirms
    /// a guess of the earlier state, so the reader must have had access to that state.
    package func body(for credentials: Credentials) -> Body? {
        guard base.survey.acls.allSatisfy(credentials.mayRead) else { return nil }
        return made.withLock { made in
            if let made { return made }
            let body = MergePatch.between(base.body, and: target.body, maxBytes: maxBytes).map {
                Body(plain: $0, compressed: $0.count > 1_024 ? gzip($0) : nil)
            }
            made = .some(body)
            isDone.store(true, ordering: .releasing)
            return body
        }
    }
}
