import JSON
import Jute

/// The keys in which two documents differ.
struct DocumentDifference {
    struct Change: Equatable {
        /// The real names, from the top down. A folder's own value has the name `.`.
        let names: [[UInt8]]
        /// Nil for a missing key.
        let old: Document?
        let new: Document?

        /// The znode, in the document at `top`.
        func path(below top: ZnodePath) -> ZnodePath {
            let keys = names.last == Document.ownName ? names.dropLast() : names
            return keys.reduce(top) { path, key in
                let escaped = key.isEmpty ? [EscapedName.percent] : EscapedName.name(of: key)
                return path.appending(ZnodePath.isValidName(key) ? key : escaped)
            }
        }

        /// The same with real names, for people.
        func label(below top: ZnodePath) -> String {
            let keys = names.last == Document.ownName ? names.dropLast() : names
            let parts = keys.map { key in
                "/"
                    + oneLine(
                        EscapedName.name(of: key) == key ? key : JSONWriter.quoted(key),
                        keeping: "\\")
            }
            return (top.isRoot && !keys.isEmpty ? "" : "\(top)") + parts.joined()
        }
    }

    /// None is inside another one.
    let changes: [Change]

    init(from old: Document, to new: Document) { changes = Self.changes(old, new, names: []) }

    private static func changes(_ old: Document?, _ new: Document?, names: [[UInt8]]) -> [Change] {
        guard let old, let new, old.isObject, new.isObject else {
            return areEqual(old, new) ? [] : [Change(names: names, old: old, new: new)]
        }
        return Set((old.members + new.members).map(\.name)).sorted { $0.precede($1) }.flatMap {
            changes(old.member($0), new.member($0), names: names + [$0])
        }
    }

    /// Programs do not see the blanks in a list.
    private static func areEqual(_ one: Document?, _ other: Document?) -> Bool {
        one == other
            || [one, other].allSatisfy { $0?.typeName == "list" }
                && JSONValue.areEqualArrays(one?.value ?? [], other?.value ?? [])
    }

    /// The same changes, with one for each value of a folder that only one side has.
    var changesOfValues: [Change] { changes.flatMap(Self.leaves) }

    private static func leaves(of change: Change) -> [Change] {
        let (old, new) = (change.old?.members ?? [], change.new?.members ?? [])
        if old.isEmpty, new.isEmpty { return [change] }
        let empty = Document(children: [])
        let replaced = Change(
            names: change.names, old: old.isEmpty ? change.old : nil,
            new: new.isEmpty ? change.new : nil)
        return (replaced.old == nil && replaced.new == nil ? [] : [replaced])
            + changes(
                Document(members: old), new.isEmpty ? empty : Document(members: new),
                names: change.names
            )
            .flatMap(leaves)
    }

    /// The changes whose keys another client has changed in another way, on the way from `base` to `present`.
    func conflicts(base: Document, present: Document) -> [Change] {
        changes.filter { change in
            let now = present.member(at: change.names)
            let folder = Array(change.names.dropLast())
            // A new key would bring back a deleted folder, or replace a value.
            let hasLostFolder = present.member(at: folder)?.isObject != true
            return now != change.new && (now != base.member(at: change.names) || hasLostFolder)
        }
    }

    /// Whether a key is deleted, and whether one becomes `null`. A merge patch spells both alike.
    var deletes: Bool {
        changes.contains { $0.new == nil || $0.old?.children.isEmpty == false }
    }
    var storesNull: Bool { changesOfValues.contains { $0.new?.kind == .null } }

    /// Another state of the document with these changes. It must have no conflict.
    func applied(to present: Document) -> Document {
        changes.reduce(present) { $0.replacing($1.names[...], with: $1.new) }
    }

    /// The merge patch that makes these changes, and no others.
    var patch: Document { Self.patch(changes[...], level: 0) }

    private static func patch(_ changes: ArraySlice<Change>, level: Int) -> Document {
        var members: [Document.Child] = []
        var rest = changes
        while let first = rest.first {
            let group = rest.prefix { $0.names[level] == first.names[level] }
            rest = rest.dropFirst(group.count)
            let content =
                first.names.count == level + 1 ? first.new : patch(group, level: level + 1)
            members.append(
                .init(
                    first.names[level],
                    content?.kind == .null && content?.isObject == false ? nil : content))
        }
        return Document(members: members)
    }
}

extension Document {
    /// Nil only for a missing member, and not for `null`.
    fileprivate func member(_ name: [UInt8]) -> Document? {
        guard isObject else { return nil }
        if name == Self.ownName, let value { return Document(value, kind: kind) }
        return has(name) ? self[name] ?? Document([], kind: .null) : nil
    }

    fileprivate func member(at names: [[UInt8]]) -> Document? {
        names.reduce(self as Document?) { $0?.member($1) }
    }

    fileprivate func replacing(_ names: ArraySlice<[UInt8]>, with new: Document?) -> Document {
        guard let name = names.first else { preconditionFailure("the top stays an object") }
        let content = names.count == 1 ? new : self[name]?.replacing(names.dropFirst(), with: new)
        return Document(
            members: members.filter { $0.name != name } + (content.map { [Child(name, $0)] } ?? []))
    }
}
