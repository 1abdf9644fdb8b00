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
    /// That includes earlier and later moves of the same znodes.
    func allPlacesOfMoves(of path: ZnodePath) async throws(AviaryError) -> [ZnodePath] {
        var places = [path]
        var examined = 0
        while examined < min(places.count, 64) {
            for place in try await placesOfMoves(of: places[examined])
            where !places.contains(where: place.isAtOrBelow) {
                places.append(place)
            }
            examined += 1
        }
        return places.dropFirst().sorted()
    }

    /// Only the latest creations and deletions are examined. The history does not tell a move from
    /// another transaction that deletes a znode and creates one, so their values are compared.
    private func placesOfMoves(of path: ZnodePath) async throws(AviaryError) -> [ZnodePath] {
        let request = Request(
            .GET, "/v1/history", nil,
            [
                "path": String(decoding: path.bytes, as: UTF8.self), "scope": "subtree",
                "limit": "10000",
            ])
        let lines = try await send(request).json()[all: "transactions"].filter {
            $0[cell: "operation"] == "multi" && ["created", "deleted"].contains($0[cell: "type"])
        }
        var places: [ZnodePath] = []
        for zxid in Set(lines.compactMap { Zxid(parsing: $0[cell: "zxid"]) }).sorted().suffix(100) {
            let events = Request(
                .GET, "/v1/events", nil,
                [
                    "path": "/", "scope": "subtree", "types": "created,deleted", "limit": "1",
                    "include": "value,previous", "since": "\(zxid.previous)", "wait": "0",
                ])
            let ends = try await send(events).json()[all: "events"].filter {
                $0[cell: "zxid"] == "\(zxid)"
            }
            places += MoveEnd.others(among: ends.map(MoveEnd.init), of: path)
        }
        return places
    }
}

/// A creation or a deletion.
private struct MoveEnd {
    let path: ZnodePath
    let isCreation: Bool
    let length: Int64?
    /// Nil if it is forgotten, or left out of a large transaction.
    let value: [UInt8]?

    init(_ event: JSONValue) {
        let znode = event["previous"] ?? event
        (path, isCreation) = (
            ZnodePath(event["path"]?.string ?? "/"), event[cell: "type"] == "created"
        )
        (length, value) = (znode["stat"]?["dataLength"]?.integer, znode.znodeValue)
    }

    private var isFolder: Bool {
        value.map { $0.isEmpty || DocumentNote($0) != nil } ?? (length == 0)
    }

    /// The other ends of the moves into or out of a subtree. Many are replaced by the tops of their subtrees.
    static func others(among ends: [MoveEnd], of top: ZnodePath) -> [ZnodePath] {
        let own = Dictionary(grouping: ends.filter { $0.path.isAtOrBelow(top) }, by: \.length)
        let outside = ends.filter { !$0.path.isAtOrBelow(top) && !top.isAtOrBelow($0.path) }
        let moved = outside.filter { end in
            own[end.length]?.contains { mine in
                mine.isCreation != end.isCreation
                    && (mine.value == nil || end.value == nil || mine.value == end.value)
                    && (!end.isFolder || mine.path.name == end.path.name)
            } == true
        }
        let all = Set(outside.map(\.path))
        let paths = Set(
            moved.map { end in
                moved.count <= 8
                    ? end.path
                    : sequence(first: end.path, next: \.parent).prefix(while: all.contains).min()
                        ?? end.path
            })
        return paths.filter { $0.parent.map(paths.contains) != true }.sorted()
    }
}
