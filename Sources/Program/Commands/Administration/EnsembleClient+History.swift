import AviaryKit
import JSON
import Jute

extension EnsembleClient {
    /// The changes of one transaction in a subtree, as `/v1/history` lists them.
    func changes(of zxid: Zxid, in path: ZnodePath) async throws(AviaryError) -> [JSONValue] {
        let request = Request(
            .GET, "/v1/history", nil,
            [
                "path": String(decoding: path.bytes, as: UTF8.self), "scope": "subtree",
                "since": "\(zxid.previous)", "cursor": "\(Zxid(rawValue: zxid.rawValue &+ 1))",
            ])
        return try await send(request).json()[all: "transactions"]
    }

    /// The places from which znodes were moved into a subtree, or to which they were moved out of it.
    /// Only its latest creations and deletions are examined.
    func placesOfMoves(of path: ZnodePath) async throws(AviaryError) -> [ZnodePath] {
        let request = Request(
            .GET, "/v1/history", nil,
            [
                "path": String(decoding: path.bytes, as: UTF8.self), "scope": "subtree",
                "limit": "10000",
            ])
        let opposites = ["created": "deleted", "deleted": "created"]
        let lines = try await send(request).json()[all: "transactions"].filter {
            $0[cell: "operation"] == "multi" && opposites[$0[cell: "type"]] != nil
        }
        var places: Set<ZnodePath> = []
        for (text, own) in Dictionary(grouping: lines, by: { $0[cell: "zxid"] }).sorted(by: {
            $0.key > $1.key
        }).prefix(100) {
            guard let zxid = Zxid(parsing: text) else { continue }
            let wanted = Set(own.compactMap { opposites[$0[cell: "type"]] })
            let others = try await changes(of: zxid, in: .root).filter {
                wanted.contains($0[cell: "type"])
            }
            places.formUnion(
                others.map { ZnodePath($0[cell: "path"]) }.filter {
                    !$0.isAtOrBelow(path) && !path.isAtOrBelow($0)
                })
        }
        return places.filter { $0.parent.map(places.contains) != true }.sorted()
    }
}
