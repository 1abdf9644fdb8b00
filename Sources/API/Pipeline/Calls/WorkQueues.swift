package import Dispatch

/// The queues for work that is too long for the HTTP threads and the replica's thread.
package final class WorkQueues: Sendable {
    package enum Name { case parsing, reading, walking, editing, comparing }

    /// Begins requests whose URLs have long queries, one at a time.
    let queries = DispatchQueue(label: "aviary.queries", qos: .utility)
    /// Parses large bodies, one at a time. Also continues requests that had to wait until this node
    /// knew their session.
    let parsing = DispatchQueue(label: "aviary.bodies", qos: .utility)
    /// Runs long reads, one at a time.
    let reading = DispatchQueue(label: "aviary.reads", qos: .userInitiated)

    /// Searches and measures subtrees of any size, one at a time.
    let walking = DispatchQueue(label: "aviary.walks", qos: .utility)
    /// Plans the writes of documents and undos.
    let editing = DispatchQueue(label: "aviary.edits", qos: .userInitiated)
    /// Compares trees of any size, and reads uploaded ones.
    package let comparing = DispatchQueue(label: "aviary.trees", qos: .utility)

    subscript(name: Name) -> DispatchQueue {
        switch name {
        case .parsing: parsing
        case .reading: reading
        case .walking: walking
        case .editing: editing
        case .comparing: comparing
        }
    }
}
