import JSON

/// A document, and its place in the history of an ensemble.
struct DocumentState: Equatable, Sendable {
    var document: Document
    /// Sixteen hexadecimal digits, so the order of the texts is that of the numbers.
    var zxid: String
    /// Nil if the name of the ensemble is unknown.
    var ensemble: String?

    /// Whether this cached state is better than a node's. Zxids of two ensembles have no order.
    func supersedes(_ local: DocumentState?) -> Bool {
        guard let local else { return true }
        if let ensemble, let other = local.ensemble, ensemble != other { return false }
        return zxid > local.zxid
    }
}
