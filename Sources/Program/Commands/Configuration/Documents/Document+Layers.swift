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

    /// This state of the text view, with the types that its texts spell.
    var withSpelledTypes: Document { mappingValues { Document(asLiteral: $0.value ?? []) } }

    /// A list keeps the line breaks of its file, which output of one line must not have.
    var withListsOnOneLine: Document {
        mappingValues { leaf in
            guard leaf.typeName == "list", let text = leaf.value,
                text.contains(where: { $0 == 0x0A || $0 == 0x0D }),
                // Only a list that is nested too deeply cannot be parsed, and it stays as it is.
                let list = try? JSONParser.parse(text)
            else { return leaf }
            return Document(list.encoded, kind: .literal)
        }
    }

    private func mappingValues(_ transform: (Document) -> Document) -> Document {
        guard isObject else { return transform(self) }
        let own = value.map { transform(Document($0, kind: kind)) }
        return Document(
            value: own?.value, kind: own?.kind ?? kind,
            children: children.map { Child($0.name, $0.content?.mappingValues(transform)) })
    }

    /// Gives each text the type of its key in `known`, if the text allows that. `quoted` are the keys that
    /// their source calls strings. A shell needs quotes around a list, so a list stays one.
    func typed(like known: Document, quoted: Set<[[UInt8]]> = [], at names: [[UInt8]] = [])
        -> Document
    {
        guard isObject else {
            let text = value ?? []
            if quoted.contains(names), known.typeName != "list" { return Document(text) }
            guard known.children.isEmpty else { return self }
            if text == known.value ?? [] { return known }
            return Document(typing: text, over: known) ?? self
        }
        let own = value.map { known.kind == .literal ? Document(asLiteral: $0) : Document($0) }
        return Document(
            value: value, kind: own?.kind ?? kind,
            children: children.map { child in
                guard known.has(child.name) else { return child }
                let old = known[child.name] ?? Document([], kind: .null)
                return Child(
                    child.name,
                    child.content?.typed(like: old, quoted: quoted, at: names + [child.name]))
            })
    }
}
