import AviaryKit
import JSON
import Jute

extension EnsembleClient {
    /// The subtrees that the client's rights name; empty if it may use the whole tree.
    func ownSubtrees() async throws(AviaryError) -> [ZnodePath] {
        let granted = try await send(Request(.GET, "/v1/whoami")).json()[all: "subtrees"]
        let paths = Set(granted.compactMap { $0["path"]?.string }.map { ZnodePath($0) })
        return paths.filter { path in !paths.contains { $0 != path && path.isAtOrBelow($0) } }
            .sorted()
    }

    /// Reads the subtree at `top`. If that is above the client's subtrees, reads those instead, and says so.
    func visitReadable(at top: ZnodePath, _ read: (ZnodePath) async throws(AviaryError) -> Void)
        async throws(AviaryError)
    {
        do {
            try await read(top)
        } catch  where error.knownCode == .forbidden {
            let own = try await ownSubtrees().filter { $0.isAtOrBelow(top) }
            guard !own.isEmpty, own != [top] else { throw error }
            printNotice(
                "your rights cover only \(shortList(own.map { "\($0)" })), so the rest is left out")
            for path in own {
                do { try await read(path) } catch  where error.kind == .notFound {}
            }
        }
    }
}
