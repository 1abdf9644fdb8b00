/// The end of a vote, and of a learner's first packet, if the sender obeys an access list. ZooKeeper
/// sends no such mark.
///
/// - Source: docs/internals/trust.md, "The access list".
enum AccessMark {
    /// A member of 0.8 needs all three parts.
    static let bytes: [UInt8] = Array("aviary 7aviary 8aviary 9".utf8)
}
