import History
import JSON
import Jute
import Pipeline
import ZnodeTree

/// One event, as clients get it: a change of a znode, or of its list of children.
struct Event: Sendable {
    var zxid: Zxid
    /// The time of the transaction.
    var time: Int64
    /// The number of the event within its transaction, from 0. Events that a filter leaves out are
    /// counted too.
    var position: Int32
    var kind: EventKind
    var path: ZnodePath
    /// The attributes of the znode immediately after the event. For `deleted`: immediately before
    /// it.
    var znode: ZnodeAttributes
    /// The new value, for `created` and `changed`.
    var data: [UInt8]?
    /// The znode before the event, for `changed` and `deleted`. Its data are nil if they are empty,
    /// or left out because the transaction has replaced too many bytes.
    var previous: PastZnode?
    var isForgotten: (value: Bool, previous: Bool) = (false, false)
    /// Whether an ACL hides the values from some clients, then or now.
    var isProtected: Bool = false
    /// Nil unless the client wants them, and may see them.
    var attribution: (author: String?, message: String?)?

    /// Removes the values of an event that a mark covers. A value that the znode still has stays.
    mutating func forgetValues(present tree: DataTree) {
        // One transaction can write a znode twice, so the mzxid alone proves nothing.
        if data?.isEmpty == false,
            tree.stat(of: path)?.mzxid != zxid || tree.data(of: path) != .some(data)
        {
            (data, isForgotten.value) = (nil, true)
        }
        if previous?.attributes.stat.dataLength ?? 0 > 0 {
            previous?.data = nil
            isForgotten.previous = true
        }
    }

    /// The size of the values that a client with this filter gets.
    func valueBytes(_ filter: EventFilter) -> Int {
        (filter.includesValue ? data?.count ?? 0 : 0)
            + (filter.includesPrevious ? previous?.data?.count ?? 0 : 0)
            + (attribution.map { 6 * ($0.message?.utf8.count ?? 0) + 128 } ?? 0)
    }

    /// How many bytes the values grow by in JSON. Reads the whole values.
    func escapingOverhead(_ filter: EventFilter) -> Int {
        (filter.includesValue ? JSONWriter.growth(ofData: data ?? []) : 0)
            + (filter.includesPrevious ? JSONWriter.growth(ofData: previous?.data ?? []) : 0)
    }

    /// The cursor directly after this event.
    func cursor(_ history: UInt32) -> EventCursor {
        EventCursor(zxid, position: position + 1, history: history)
    }

    /// Writes the JSON members of the event. The caller begins and ends the JSON object.
    func write(to json: inout JSONWriter, _ filter: EventFilter) {
        json.member("zxid", zxid)
        json.member("type", kind.rawValue)
        json.member("path", path)
        // The stat of the other kinds has their time.
        if kind == .deleted || kind == .acl { json.member("time", time) }
        if kind != .deleted {
            json.member("stat", ZnodeState(znode))
        }
        if filter.includesValue, kind == .created || kind == .changed {
            isForgotten.value ? json.member("forgotten", true) : json.data(data ?? [])
        }
        if isProtected { json.member("protected", true) }
        if let attribution {
            json.member("author", attribution.author)
            json.member("message", ifPresent: attribution.message)
        }
        guard filter.includesPrevious, let previous else { return }
        json.object("previous") { json in
            if previous.data != nil || previous.attributes.stat.dataLength == 0 {
                json.data(previous.data ?? [])
            }
            if isForgotten.previous { json.member("forgotten", true) }
            json.member("stat", ZnodeState(previous.attributes))
        }
    }
}

/// How far the events of a transaction have been read. A stream reads a long transaction in many
/// pieces. With this value, the stream knows where the next piece begins, and does not have to
/// search the transaction from its beginning.
struct EventProgress: Sendable {
    var zxid = Zxid.zero
    /// The index of the next change to read.
    var change = 0
    /// The position of the first event of the change with the index `change`.
    var position: Int32 = 0
}

extension HistoricTransaction {
    /// Calls `body` for the events of the transaction, in their order. Each change of a znode is an
    /// event. If the znode was created or deleted, a second event follows: the list of children of
    /// its parent has changed.
    ///
    /// - Parameters:
    ///   - start: The position of the first event that `body` gets.
    ///   - progress: How far the previous call has read; a new `EventProgress` for the first call.
    ///     This method updates it.
    ///   - isWanted: Whether the events of a change are of interest. Gets the path of the changed
    ///     znode.
    ///   - body: Gets an event, and returns whether to continue.
    func forEachEvent(
        from start: Int32, _ progress: inout EventProgress, where isWanted: (ZnodePath) -> Bool,
        _ body: (Event) -> Bool
    ) {
        if progress.zxid != zxid || progress.position > start {
            progress = EventProgress(zxid: zxid)
        }
        while progress.change < changes.count {
            let (index, position) = (progress.change, progress.position)
            let count: Int32 = changes[index].parent == nil ? 1 : 2
            if position + count > start, isWanted(changes[index].path) {
                let change = changes[index]
                if position >= start {
                    let event = Event(
                        zxid: zxid, time: time, position: position, kind: EventKind(change.kind),
                        path: change.path, znode: change.znode, data: change.data,
                        previous: change.previous)
                    guard body(event) else { return }
                }
                if let moment = change.parent {
                    let event = Event(
                        zxid: zxid, time: time, position: position + 1, kind: .children,
                        path: change.path.parent ?? .root, znode: moment)
                    guard body(event) else { return }
                }
            }
            progress.position += count
            progress.change += 1
        }
    }
}
