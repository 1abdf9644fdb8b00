package import Dispatch
import NodeCore
package import Zab

extension DispatchQueue: Lane {
    package func run(after delay: Milliseconds, _ work: @escaping @Sendable () -> Void) {
        if delay == 0 { return async(execute: work) }
        asyncAfter(deadline: .now() + .milliseconds(Int(delay)), execute: work)
    }

    package func finish() { sync {} }
}
