import AviaryKit
import JSON
import Jute
import Text

extension EnsembleClient {
    /// Describes a lock's holder for a message; nil if it has left, or cannot be read.
    func holder(ofLock path: String) async -> String? {
        do {
            let lock = try await send(
                Request(.GET, "/v1/locks", ZnodePath(path), ["consistency": "local"]),
                within: .milliseconds(500)
            ).json()
            guard let holder = lock[all: "holders"].first else { return nil }
            let name = oneLine(Array((holder.znodeValue ?? []).prefix(200)))
            let since = TimeText.local(holder["since"]?.integer ?? 0)
            return
                "\(name.isEmpty ? "a client without a name" : name), which asked at \(since); its entry is \(path)/\(holder[cell: "token"])"
        } catch {
            return nil
        }
    }
}
