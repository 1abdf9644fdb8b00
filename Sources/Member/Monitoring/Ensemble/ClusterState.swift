package import APITypes

/// The state of the cluster, ready to be sent to clients.
package struct ClusterState: Sendable {
    package typealias Body = (tag: EntityTag, json: [UInt8])

    package let view: ClusterView
    /// When the node began to make this state.
    package let time: ContinuousClock.Instant
    private let whole: Body
    private let withoutNames: Body

    package init(_ view: ClusterView, time: ContinuousClock.Instant) {
        self.view = view
        self.time = time
        whole = (view.tag, view.json)
        var plain = view
        for index in plain.members.indices { plain.members[index].setUp?.clientNotices = [] }
        withoutNames = view.clientNotices.isEmpty ? whole : (plain.tag, plain.json)
    }

    /// Only an administrator gets the notices that name clients.
    package func body(forAdministrator: Bool) -> Body { forAdministrator ? whole : withoutNames }
}
