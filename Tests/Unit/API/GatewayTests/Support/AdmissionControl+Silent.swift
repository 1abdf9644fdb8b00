import Logging

@testable import Pipeline

extension AdmissionControl {
    convenience init(_ context: GatewayContext) {
        self.init(context, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }
}
