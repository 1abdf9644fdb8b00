package import Access

/// Decides whether a declared member's ensemble gives way to another one among the declared nodes.
///
/// If both sides see the same bootstrap statuses, at most one of them gives way.
///
/// - Source: docs/internals/trust.md, "Declared members".
package struct EnsembleConflict {
    package typealias Ensemble = BootstrapStatus.Ensemble

    /// The bootstrap statuses of the declared nodes that have answered, including this member's.
    let bootstrapStatuses: [BootstrapStatus]
    let declaredCount: Int

    package func mustYield(_ own: Ensemble) -> Bool {
        bootstrapStatuses.compactMap(\.ensemble).contains {
            $0.generation != own.generation && wins($0, over: own)
        }
    }

    private func wins(_ other: Ensemble, over own: Ensemble) -> Bool {
        if other.descends(from: own) { return true }
        if own.descends(from: other) || isMajority(servingCount(in: own)) { return false }
        let serving = servingCount(in: other)
        return isMajority(serving) || (serving > 0 && rank(of: other) > rank(of: own))
    }

    /// It does not depend on which members run, so a lone node gains nothing by starting first.
    private func rank(of ensemble: Ensemble) -> (Int, Int) {
        (isMajority(ensemble.voterCount) ? 1 : 0, ensemble.generation)
    }

    private func servingCount(in ensemble: Ensemble) -> Int {
        bootstrapStatuses.count {
            $0.state == .serving && $0.ensemble?.generation == ensemble.generation
        }
    }

    private func isMajority(_ count: Int) -> Bool { count > declaredCount / 2 }
}

extension BootstrapStatus.Ensemble {
    /// Whether this ensemble was restored from the other one, directly or not.
    fileprivate func descends(from other: Self) -> Bool {
        !other.family.isEmpty && family.isStrictSuperset(of: other.family)
    }
}
