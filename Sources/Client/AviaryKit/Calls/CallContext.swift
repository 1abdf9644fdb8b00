/// All that one step of a call knows of the world. The step may change `memory` and `nodes`, and add `notes`.
struct CallContext {
    /// What the driver does besides the step's action.
    enum Note {
        /// A node has accepted the token of the file.
        case tokenAccepted
        /// The call begins to wait until this token is replaced.
        case awaitsReplacement(ofToken: String)
        case writeConfirmed
        case report(String)
    }

    let now: ContinuousClock.Instant
    let random: any RandomNumberGenerator
    /// Whether the program has cancelled the call.
    let isCancelled: Bool
    let tokenFile: TokenFile.Reading?
    var memory: ClientMemory
    var nodes: KnownNodes
    var notes: [Note] = []
}

/// What the calls of one client learn from each other.
struct ClientMemory {
    var order: AddressOrder
    /// The node that has last served a write, and when.
    var lastWrite: (endpoint: Endpoint, time: ContinuousClock.Instant)?
    var hasReportedWarning: Bool = false
    var hasReportedCrowd: Bool = false
}
