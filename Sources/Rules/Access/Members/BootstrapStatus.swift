package import JSON
package import Jute

/// What a declared node tells the others, so that they can found, join or restore the ensemble.
///
/// - Source: docs/internals/trust.md, "Declared members".
package struct BootstrapStatus: Equatable, Sendable {
    package enum State: String, CaseIterable, Sendable {
        case serving, leaderless, empty, waiting, restoring
    }

    /// What tells the ensemble of a member from that of another restore.
    package struct Ensemble: Equatable, Sendable {
        package let generation: Int
        /// See `PeerRules.family`.
        package let family: Set<String>
        package let voterCount: Int

        package init(generation: Int, family: Set<String>, voterCount: Int) {
            self.generation = generation
            self.family = family
            self.voterCount = voterCount
        }
    }

    package static let route: String = "/v1/cluster/standing"

    package var state: State
    /// The newest state that a restore would get from this node; zero if there is none.
    package var zxid: Zxid
    /// A hash of the ensemble's name and the declared addresses.
    package var declaration: String
    /// Nil from a node that is no member.
    package var ensemble: Ensemble?

    package init(_ state: State, zxid: Zxid = .zero, declaration: String) {
        self.state = state
        self.zxid = zxid
        self.declaration = declaration
    }

    /// Nil if the body is not a bootstrap status.
    package init?(parsing body: [UInt8]) {
        guard let json = try? JSONParser.parse(body),
            let state = json["state"]?.string.flatMap(State.init),
            let zxid = json["restorable"]?.string.flatMap({ Int64($0, radix: 16) }),
            let declaration = json["declaration"]?.string
        else { return nil }
        self.init(state, zxid: Zxid(rawValue: zxid), declaration: declaration)
        guard let generation = json["generation"]?.integer, let count = json["voterCount"]?.integer
        else { return }
        ensemble = Ensemble(
            generation: Int(generation), family: Set(json[all: "family"].compactMap(\.string)),
            voterCount: Int(count))
    }

    package var body: [UInt8] { JSONWriter.object { write(to: &$0) } }

    package func write(to json: inout JSONWriter) {
        json.member("state", state.rawValue)
        json.member("restorable", "\(zxid)")
        json.member("declaration", declaration)
        guard let ensemble else { return }
        json.member("generation", ensemble.generation)
        json.member("family", ensemble.family.sorted())
        json.member("voterCount", ensemble.voterCount)
    }
}

/// What a running declared member needs, to answer the nodes that wait.
package struct BootstrapInfo: Sendable {
    /// What a declared node sends instead of an invitation.
    package let secret: String
    let declaration: String
    /// Whether this node was set up to found the ensemble.
    let isFounder: Bool

    package init(secret: String, declaration: String, isFounder: Bool) {
        self.secret = secret
        self.declaration = declaration
        self.isFounder = isFounder
    }

    package func bootstrapStatus(isSynchronized: Bool, logged: Zxid) -> BootstrapStatus {
        let idle: BootstrapStatus.State = isFounder && logged == .zero ? .empty : .leaderless
        return BootstrapStatus(
            isSynchronized ? .serving : idle, zxid: logged, declaration: declaration)
    }
}
