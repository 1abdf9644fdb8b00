/// The end of a vote, and of a learner's first packet, if the sender obeys an access list. ZooKeeper
/// sends no such mark.
///
/// - Source: docs/internals/trust.md, "The access list".
enum AccessMark {
    /// Members compare the whole text, so no part of it may go.
    static let bytes: [UInt8] = Array("aviary 7aviary 8aviary 9".utf8)
}
