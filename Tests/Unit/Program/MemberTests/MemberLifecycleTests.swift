import Testing

@testable import SetUp
@testable import aviary

@Suite struct MemberLifecycleTests {
    private typealias Row = (
        from: MemberLifecycle.State, event: MemberLifecycle.Event, to: MemberLifecycle.State,
        action: MemberLifecycle.Action
    )

    private let living: [MemberLifecycle.State] = [
        .resolving, .bootstrapping, .serving, .restarting, .onStandby,
    ]
    private let events: [MemberLifecycle.Event] = [
        .reload, .stop, .restart, .foundNoData(reason: "why"), .resolved, .bootstrapped,
        .memberEnded(nil), .memberEnded(.removed), .startIsOverdue,
    ]

    private func rows(isDeclared: Bool) -> [Row] {
        let common: [Row] = [
            (.resolving, .foundNoData(reason: "why"), .onStandby, .standBy(reason: "why")),
            (.bootstrapping, .bootstrapped, .serving, .startMember),
            (.serving, .reload, .serving, .reloadMember),
            (.serving, .restart, .restarting, .stopMember),
        ]
        let declared: [Row] = [
            (.resolving, .resolved, .bootstrapping, .bootstrap(isRemoved: false)),
            (.serving, .memberEnded(nil), .bootstrapping, .bootstrap(isRemoved: false)),
            (.restarting, .memberEnded(nil), .bootstrapping, .bootstrap(isRemoved: false)),
            (.serving, .memberEnded(.removed), .bootstrapping, .bootstrap(isRemoved: true)),
            (.restarting, .memberEnded(.removed), .bootstrapping, .bootstrap(isRemoved: true)),
        ]
        let standBy = MemberLifecycle.Action.standBy(reason: RemovalReason.removed.description)
        let plain: [Row] = [
            (.resolving, .resolved, .serving, .startMember),
            (.serving, .memberEnded(nil), .serving, .startMember),
            (.restarting, .memberEnded(nil), .serving, .startMember),
            (.serving, .memberEnded(.removed), .onStandby, standBy),
            (.restarting, .memberEnded(.removed), .onStandby, standBy),
        ]
        let stops: [Row] = living.map { ($0, .stop, .stopped, .end) }
        let notices: [Row] = living.map { ($0, .startIsOverdue, $0, .notifySystemd) }
        return common + stops + notices + (isDeclared ? declared : plain)
    }

    @Test(arguments: [false, true])
    func `each event in each state has its row, or is ignored`(isDeclared: Bool) {
        for state in living + [.stopped] {
            for event in events {
                let row = rows(isDeclared: isDeclared).first {
                    $0.from == state && $0.event == event
                }
                var life = MemberLifecycle(isDeclared: isDeclared, state: state)
                #expect(life.step(event) == row?.action, "\(event) in \(state)")
                #expect(life.state == row?.to ?? state, "\(event) in \(state)")
            }
        }
    }
}
