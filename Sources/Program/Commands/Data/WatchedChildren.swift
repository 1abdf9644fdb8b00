import JSON
import Jute

/// The children of a folder with their values, which events keep up to date.
struct WatchedChildren {
    private struct Child {
        let name: [UInt8]
        let line: [UInt8]
    }

    private let folder: ZnodePath
    private let isJSON: Bool
    /// Sorted by name.
    private var children: [Child] = []
    private var hasChanged: Bool = false
    private let nextCheck: ContinuousClock.Instant

    /// `listed` are the children as a node lists them, with their values.
    init(
        _ listed: [JSONValue], of folder: ZnodePath, isJSON: Bool,
        readSince start: ContinuousClock.Instant
    ) {
        nextCheck = start + (.now - start) * 10
        self.folder = folder
        self.isJSON = isJSON
        children = listed.map(child)
    }

    /// No event tells of a child that cannot be read. So the folder is read again after a change, but for
    /// at most a tenth of the time. Nil if nothing has changed since the last read.
    var timeUntilCheck: Duration? { hasChanged ? max(nextCheck - .now, .zero) : nil }

    /// In the form of `ls --values`, or as a JSON array.
    var text: [UInt8] {
        var text: [UInt8] = isJSON ? [UInt8(ascii: "[")] : []
        for child in children {
            if isJSON, text.count > 1 { text.append(UInt8(ascii: ",")) }
            text += child.line
        }
        return isJSON ? text + [UInt8(ascii: "]")] : text
    }

    /// - Returns: False if the events do not say enough. The folder must then be read again.
    mutating func apply(_ events: [JSONValue]) -> Bool {
        hasChanged = true
        for event in events {
            let path = ZnodePath(event[cell: "path"])
            guard path != folder, path.parent == folder else { return false }
            let name = Array(path.bytes.dropFirst(folder == .root ? 1 : folder.bytes.count + 1))
            let place = firstIndex(notBefore: name)
            let old = place..<(children[place...].first?.name == name ? place + 1 : place)
            if event["type"] == .text("deleted") {
                children.removeSubrange(old)
                continue
            }
            guard event["forgotten"] == nil,
                case .object(let object) = event,
                let value = object.members.first(where: {
                    ["text", "base64"].contains(String(decoding: $0.key, as: UTF8.self))
                })
            else { return false }
            let mark = object.members.filter { $0.key.elementsEqual("note".utf8) }
            let listed = JSONObject(
                [.init(key: Array("name".utf8), value: .string(name)), value] + mark)
            children.replaceSubrange(old, with: [child(.object(listed))])
        }
        return true
    }

    private func child(_ listed: JSONValue) -> Child {
        Child(
            name: Array(listed[cell: "name"].utf8),
            line: isJSON
                ? listed.encoded : Array((ListCommand.line(withValueOf: listed) + "\n").utf8))
    }

    private func firstIndex(notBefore name: [UInt8]) -> Int {
        var (low, high) = (0, children.count)
        while low < high {
            let middle = (low + high) / 2
            if children[middle].name.precede(name) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
