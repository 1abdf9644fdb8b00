package import JSON

/// Whether this node is healthy, and if not, why. `/v1/recovery` and `/v1/cluster` show this.
package struct NodeHealth: Equatable, Sendable {
    package enum State: String, Sendable {
        case healthy
        /// The node joins the ensemble, or gets its state from the leader.
        case repairing
        /// The node is excluded from the ensemble until an administrator decides.
        case held
        /// The node has had no leader for some time.
        case stranded
    }

    package var state: State
    /// Why the node is not healthy.
    package var cause: String?
    /// The digest of the recovery report. An administrator has to send it with the decision.
    package var report: String?

    package init(state: State, cause: String? = nil, report: String? = nil) {
        self.state = state
        self.cause = cause
        self.report = report
    }
}

extension NodeHealth: JSONWritable {
    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("state", state.rawValue)
            json.member("cause", cause)
            json.member("report", report)
        }
    }
}
