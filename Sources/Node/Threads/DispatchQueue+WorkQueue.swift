package import Dispatch
import NodeCore
import PeerTransport
package import Zab

extension DispatchQueue: WorkQueue {
    package func run(after delay: Milliseconds, _ work: @escaping @Sendable () -> Void) {
        if delay == 0 { return async(execute: work) }
        SharedTimer.run(after: .milliseconds(delay)) { self.async(execute: work) }
    }

    package func drain() { sync {} }
}
