extension Set<PeerID> {
    /// The ids in ascending order, for messages.
    package var listed: String { sorted().map(String.init).joined(separator: ", ") }
}
