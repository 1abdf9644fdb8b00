package import NodeCore

extension LeaderObstacle {
    /// The obstacle that a member's last report shows; nil if there is none.
    ///
    /// - Parameters:
    ///   - alarms: Those of the report.
    ///   - isLeftBehind: See `ReplicationLag`.
    ///   - stillAnswers: False if a later poll has failed.
    package init?(alarms: [Alarm], isLeftBehind: Bool, stillAnswers: Bool) {
        if !stillAnswers {
            self = .stopping
        } else if isLeftBehind {
            self = .behind
        } else if alarms.contains(where: [Alarm.noSpace, .diskFailed, .filesLost].contains) {
            self = .refusesWrites
        } else {
            return nil
        }
    }
}
