/// What happens to one request. Many names are those of Tests/Integration/client_contract.
package enum Incident: String, CaseIterable, Sendable {
    /// A healthy node answers.
    case node

    // The address is no working node.

    case down, frozen
    /// It has a certificate of an unknown CA.
    case stranger
    /// A proxy answers with its own page. The one with 503 has passed the request on.
    case page200 = "200", page302 = "302", page404 = "404", page503 = "503"

    // The node cannot serve the request.

    case electing
    /// It is `electing`, except for the cancellation of a key.
    case judging
    /// It answers a read, but has no leader.
    case isolated
    /// It refuses the token.
    case denied
    /// It has no room for more idempotency keys.
    case crowded
    /// It has no room for another waiting request.
    case full
    /// It applies a write, and lacks the history for the answer.
    case behind
    /// It applies a write, and loses its leader before it knows that.
    case undecided
    /// It sends a read on to another node.
    case redirecting

    // The network fails.

    /// The request is served, and its answer is lost.
    case lost
    /// The request is lost.
    case dropped
    /// The connection of an earlier request was closed.
    case closed
    /// The answer breaks off in the middle of a file.
    case truncated
    /// The client gives up, and the request arrives later.
    case late
    /// A proxy delivers a write with a key again later.
    case repeated

    // Something else happens at the same time.

    /// The client's machine sleeps for longer than keys are kept, and the answer is lost.
    case asleep
    /// The same, for more than half of that time.
    case dozing
    /// The machine sleeps while the request is connecting.
    case stalled
    /// The token is revoked, and its file has a new one.
    case rotated
    /// The token is revoked, and its file gets a new one after two seconds.
    case lagging
    /// The token is revoked, and its file stays as it is.
    case revoked
    /// The answer is lost, and the file gets a token with another name.
    case renamed
    /// The ensemble is restored from a backup.
    case restored
    /// The answer is lost, and the program cancels the call.
    case cancelled

    // These need a world whose members change.

    /// The node answers, and then the oldest member is replaced.
    case replaced
    /// The same, and a single node of another ensemble takes that member's address.
    case usurped
    /// The node answers from behind NAT.
    case translated
}
