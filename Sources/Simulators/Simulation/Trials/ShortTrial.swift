/// The trials that can run on new nodes, without the disturbances. That takes a small part of the time
/// of a whole run.
package enum ShortTrial: String, CaseIterable, Sendable {
    case regions
    case lossyLeaders = "lossy-leaders"
    case failingLeaders = "failing-leaders"
    case slowEnsembles = "slow-ensembles"
    case deletedFiles = "deleted-files"
    case mistakes
}
