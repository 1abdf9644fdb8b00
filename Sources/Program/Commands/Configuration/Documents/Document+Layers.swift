import JSON

// How a source combines with earlier sources, and with the present state.
extension Document {
    /// Objects merge, and all else replaces.
    func merging(_ later: Document) -> Document {
        guard isObject, later.isObject else { return later }
        var all = Dictionary(members.map { ($0.name, $0) }) { $1 }
        for member in later.members {
            let earlier = all[member.name]?.content
            all[member.name] = Child(member.name, member.content.map { earlier?.merging($0) ?? $0 })
        }
        return Document(members: Array(all.values))
    }

    /// With `null` and `{}` as empty values, as variables see them.
    var asTexts: Document {
        Document(
            value: value,
            children: children.map { child in
                let folder = child.content.flatMap { $0.children.isEmpty ? nil : $0.asTexts }
                return Child(child.name, folder ?? Document(child.content?.value ?? []))
            })
    }

    /// Gives each text the type of its key in `known`, if the text allows that.
    func typed(like known: Document) -> Document {
        guard isObject else {
            let text = value ?? []
            if text == known.value ?? [], known.children.isEmpty { return known }
            if known.kind == .literal { return Document(asLiteral: text) }
            return known.kind == .string && known.value != nil ? Document(text) : self
        }
        let own = value.map { known.kind == .literal ? Document(asLiteral: $0) : Document($0) }
        return Document(
            value: value, kind: own?.kind ?? kind,
            children: children.map { child in
                guard known.has(child.name) else { return child }
                return Child(
                    child.name,
                    child.content?.typed(like: known[child.name] ?? Document([], kind: .null)))
            })
    }
}
