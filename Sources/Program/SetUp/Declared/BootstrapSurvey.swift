import Access
import Jute

/// The bootstrap statuses of all declared nodes, and what one of these nodes may do.
///
/// - Source: docs/internals/trust.md, "Declared members".
package struct BootstrapSurvey {
    enum Answer: Equatable, Sendable {
        case bootstrapStatus(BootstrapStatus)
        case silence(String)
        case otherAuthority
    }

    enum Step: Equatable {
        case found
        case join(through: [String])
        case wait(String)
    }

    let ownHost: String
    let own: BootstrapStatus
    /// The answers of the other declared nodes, by their hosts.
    let others: [String: Answer]

    /// This node comes first, so it wins among equal ones.
    private var known: [(host: String, bootstrapStatus: BootstrapStatus)] {
        [(ownHost, own)]
            + others.sorted { $0.key < $1.key }.compactMap { host, answer in
                if case .bootstrapStatus(let bootstrapStatus) = answer {
                    (host, bootstrapStatus)
                } else {
                    nil
                }
            }
    }

    private var silences: String {
        others.values.compactMap { if case .silence(let reason) = $0 { reason } else { nil } }
            .sorted()
            .joined(separator: "; ")
    }

    /// A node with another CA may have the newest data, or a quorum.
    private var conflict: String? {
        others.filter { $0.value == .otherAuthority }.keys.min().map {
            "\($0) has no certificate of this node's CA. If the secret has changed, put the members' CA back into it"
        }
    }

    private func hosts(that state: BootstrapStatus.State) -> [String] {
        known.filter { $0.bootstrapStatus.state == state }.map(\.host)
    }

    /// The node with the newest data or backup; nil if no node has any.
    private var newest: String? {
        let highest = known.map(\.bootstrapStatus.zxid).max()
        return highest == .zero ? nil : known.first { $0.bootstrapStatus.zxid == highest }?.host
    }

    package var ensembleConflict: EnsembleConflict {
        EnsembleConflict(
            bootstrapStatuses: known.map(\.bootstrapStatus), declaredCount: others.count + 1)
    }

    /// Whether further answers could change what a restore does.
    var isUndecided: Bool { !silences.isEmpty && hosts(that: .serving).isEmpty }

    /// What a node without usable data does next.
    var step: Step {
        // Joining an ensemble that is about to give way would only make it stronger.
        let serving = known.filter {
            $0.bootstrapStatus.state == .serving
                && $0.bootstrapStatus.ensemble.map(ensembleConflict.mustYield) != true
        }.map(\.host)
        if !serving.isEmpty { return .join(through: serving) }
        if let host = hosts(that: .restoring).first {
            return .wait(
                "`aviary restore` runs on \(host), or was interrupted and must be run there again")
        }
        if let conflict { return .wait(conflict) }
        if let newest {
            return .wait(
                "this node joins when the ensemble has a leader. If most members have lost their data, run `aviary restore` on \(newest), which has the newest state"
                    + (silences.isEmpty ? "" : ". Some nodes do not answer: \(silences)"))
        }
        guard silences.isEmpty else {
            return .wait(
                "this node has no data, and waits for the other declared nodes: \(silences)")
        }
        if let host = known.first(where: { $0.bootstrapStatus.state != .empty })?.host {
            return .wait(
                "no new ensemble is founded, because \(host) may have data or backups of an earlier one. Check its volumes"
            )
        }
        if let host = known.first(where: { $0.bootstrapStatus.declaration != own.declaration })?
            .host
        {
            return .wait(
                "no new ensemble is founded, because \(host) has another cluster.declared or cluster.id"
            )
        }
        return .found
    }

    /// Why this node must not be restored; nil if it may.
    func objectionToRestore(hasNamedSource: Bool) -> String? {
        if let host = hosts(that: .serving).first {
            return
                "\(host) has a leader, so the other nodes join it by themselves. To go back in a running ensemble, use `aviary rollback` or `aviary import`"
        }
        if let host = hosts(that: .restoring).first {
            return
                "`aviary restore` runs on \(host), or was interrupted and must be run there again"
        }
        if let conflict { return conflict }
        guard 2 * known.count > others.count + 1 else {
            return
                "most declared nodes do not answer, and may still have a quorum. Start them, with empty volumes if theirs are lost: \(silences)"
        }
        guard !hasNamedSource, let newest, newest != ownHost else { return nil }
        return "\(newest) has a newer state than this node. Run `aviary restore` there"
    }

    /// What an operator must know before a restore.
    var doubts: [String] {
        var doubts =
            silences.isEmpty
            ? [] : ["some nodes do not answer, and may have a newer state: \(silences)"]
        if let newest, newest != ownHost {
            doubts.append("\(newest) has a newer state than this node")
        }
        return doubts
    }
}
