import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Simulation

@testable import Commands

// The steps, and what the model expects of each.
extension ValueTrial {
    mutating func perform(_ step: Step) async throws {
        switch step {
        case .replace, .merge: try await writeDocument(merges: step == .merge)
        case .put, .create, .set: try await writeText(step)
        case .transaction: try await transact()
        case .applyTyped: try await applyTyped()
        case .applyText: try await applyText()
        case .edit: try await edit()
        case .copy, .move: try await copy(isMove: step == .move)
        case .remove:
            guard !model.keys.isEmpty, case let key = pick(model.keys) else { return }
            let request = Request(.DELETE, "/v1/znodes", path(key), ["recursive": "true"])
            try await write(request, gives: changed(key, to: nil), removes: key)
        case .undo:
            guard let (zxid, before) = undoable else { return }
            try await write(
                Request(.POST, "/v1/undo").with { $0.member("zxid", zxid) }, gives: before)
        case .rollback: try await rollBack()
        case .export: try await export()
        case .import: try await importFile()
        case .diff: try await diff()
        case .readPast:
            let moment = pick(moments)
            record("read at \(moment.zxid)")
            try require(await read(path([]), at: moment.zxid).0, equals: moment.document)
        }
    }

    /// Nil if that would turn a value into a folder.
    private func changed(_ key: [String], to value: ModelValue?, in base: ModelValue? = nil)
        -> ModelValue?
    {
        var document = base ?? model
        if document.hasValue(above: key) { return nil }
        document[key] = value
        return document
    }

    // MARK: A key changes its type only on request

    private mutating func writeDocument(merges: Bool) async throws {
        let key = random.oneIn(4) ? anyKey() : existingFolder()
        // At the top of a request, a value is the member "." of an object.
        guard model[key].map({ $0.members != nil }) != false else { return }
        let body = object(depth: 2)
        let request = Request(merges ? .PATCH : .PUT, "/v1/documents", path(key))
            .with(header: "If-Match", model[key] == nil ? nil : "*")
            .with(body: Array(body.json(breakingLists: random.oneIn(2)).utf8))
        let result = merges ? (model[key] ?? .null).merging(body, storesNull: false) : body
        try await write(request, gives: changed(key, to: result))
    }

    private mutating func text() -> ModelText {
        let text = pick(ModelText.all)
        return random.oneIn(4) ? text.withLineEnd : text
    }

    private mutating func writeText(_ step: Step) async throws {
        let (key, text) = (anyKey(), text())
        if step == .create, model[key] != nil { return }
        let retypes =
            step != .create && model[key]?.hasKeys != true && !model.hasValue(above: key)
            && random.oneIn(5)
        let expected = (retypes ? text.spelled : text.value(over: model[key])).flatMap {
            changed(key, to: $0)
        }
        let (path, bytes) = (path(key), Array(text.text.utf8))
        guard step == .set else {
            let name = step == .create ? String(decoding: path.name, as: UTF8.self) : nil
            let request = Request(
                step == .create ? .POST : .PUT, "/v1/znodes", step == .create ? path.parent : path,
                ["name": name, "parents": "true", "retype": retypes ? "true" : nil])
            return try await write(request.with(body: bytes), gives: expected)
        }
        let command = "set \(path) \(text.text.debugDescription)\(retypes ? " --retype" : "")"
        try await write(command, gives: expected) { [client] in
            try await ValueWrite(path: path, mayRetype: retypes).send(bytes, client)
        }
    }

    /// Each operation sees the earlier ones.
    private mutating func transact() async throws {
        var expected: ModelValue? = model
        var operations: [(ZnodePath, String)] = []
        for _ in 0..<pick([2, 3]) {
            let (key, text) = (anyKey(), text())
            operations.append((path(key), text.text))
            expected = expected.flatMap { before in
                text.value(over: before[key]).flatMap { changed(key, to: $0, in: before) }
            }
        }
        let request = Request(.POST, "/v1/transactions").with { json in
            json.objects("operations", elements: operations) { json, operation in
                json.member("op", "put")
                json.member("path", operation.0)
                json.member("text", operation.1)
                json.member("parents", true)
            }
        }
        try await write(request, gives: expected)
    }

    private mutating func applyTyped() async throws {
        let (key, source, prunes) = (existingFolder(), object(depth: 2), random.oneIn(2))
        guard let old = model[key] else { return }
        let new = prunes ? source : old.merging(source, storesNull: true)
        let pairs = old.keys.compactMap { key in new[key].map { (old[key] ?? .null, $0) } }
        let changesType = pairs.contains { old, new in
            old.type != new.type && !old.isEmpty && new != .null && new != .emptyObject
                && !(old.hasKeys && new.isEmpty)
        }
        let deletes = pairs.contains { $0.hasKeys && $1.members == nil }
        let retypes = random.oneIn(2)
        try await apply(
            source.json(breakingLists: random.oneIn(2)), as: pick(["a.json", "a.yaml"]), at: key,
            options: prunes ? ["--prune"] : [], retypes: retypes,
            gives: changesType && !retypes || deletes && !prunes ? nil : changed(key, to: new))
    }

    private mutating func applyText() async throws {
        let (above, name, text) = (existingFolder(), pick(["a", "b"]), pick(ModelText.all))
        let old = model[above + [name]]
        if old?.hasKeys == true { return }
        var new = old?.isEmpty == true && text.text.isEmpty ? old : text.value(over: old)
        var retyped = text.spelled
        let (key, value) = (
            Data(name.utf8).base64EncodedString(), Data(text.text.utf8).base64EncodedString()
        )
        let isQuoted = random.oneIn(2)
        let (file, content, format) = pick([
            ("a.env", isQuoted ? "\(name)='\(text.text)'" : "\(name)=\(text.text)", "env"),
            ("a.properties", "\(name)=\(text.text)", "properties"),
            ("consul", #"[{"key":"\#(name)","value":"\#(value)"}]"#, "consul"),
            ("etcd", #"{"header":{},"kvs":[{"key":"\#(key)","value":"\#(value)"}]}"#, "etcd"),
            ("\(name)/\(name)", text.text, nil),
        ])
        // A shell needs quotes around a list, so they say nothing about its type.
        if format == "env", isQuoted, new?.type != "list" || old?.type != "list" {
            retyped = .string(text.text)
            new = old?.isEmpty != false || old?.type == "string" ? retyped : nil
        }
        let retypes = random.oneIn(2)
        try await apply(
            content, as: file, at: above,
            options: format.map { ["--keep-case", "--format", $0] } ?? [],
            retypes: retypes,
            gives: (new ?? (retypes ? retyped : nil)).flatMap { changed(above + [name], to: $0) })
    }

    /// Runs `diff`, and then `apply --yes`.
    private mutating func apply(
        _ content: String, as file: String, at key: [String], options: [String], retypes: Bool,
        gives expected: ModelValue?
    ) async throws {
        try Data(content.utf8).write(to: URL(fileURLWithPath: "\(folder)/\(file)"))
        let source = try await ApplyCommand.asyncParse(
            ["\(path(key))", "\(folder)/\(file.prefix { $0 != "/" })"] + options
        ).source
        let (before, command) = (model, "apply \(path(key)) \(file) \(options) retypes: \(retypes)")
        var isEqual = false
        try await write("\(command) \(content.debugDescription)", gives: expected) { [client] in
            let change = try await source.makeChange(client, approval: .plan)
            let answer = try await change.preview(client)
            let preview = Preview(answer: try answer.json(), options: source.preview)
            isEqual = preview.isEmpty
            guard retypes || preview.retypedKeys.isEmpty else {
                throw AviaryError(.conflict, "it would change \(preview.retypedKeys)")
            }
            return try await change.apply(ifMatch: change.approval.tag(of: answer), client)
        }
        if expected != nil, isEqual != (model == before) {
            throw finding("follows a diff that says \(isEqual ? "equal" : "different")", "")
        }
    }

    /// The editor renames a key, or gives it any value.
    private mutating func edit() async throws {
        var wanted = model
        let (key, other) = (anyKey(), anyKey())
        let moved = random.oneIn(2) ? model[other] : nil
        if moved != nil { wanted[other] = nil }
        wanted[key] = moved ?? value(depth: 1)
        if wanted == model { return }
        let path = path([])
        try await write("edit \(wanted.json())", gives: wanted) { [client] in
            let base = try await client.document(at: path)
            let texts = [base, try Document(json: Array(wanted.json().utf8))]
            let read = try texts.map {
                try YAMLFile.read(YAMLWriter().text(of: $0) + "\n").document
            }
            let edit = DocumentEdit(
                path: path, base: base, omitsParts: false,
                difference: DocumentDifference(from: read[0], to: read[1]))
            return try await client.send(edit.plan(client).write)
        }
    }

    // MARK: Going back, copying and exporting give the same document

    private mutating func copy(isMove: Bool) async throws {
        guard !model.keys.isEmpty, case let (source, key) = (pick(model.keys), anyKey()),
            model[key] == nil, !key.starts(with: source)
        else { return }
        var expected = changed(key, to: model[source])
        if isMove { expected?[source] = nil }
        let request = Request(.POST, "/v1/copies").with { [self] json in
            json.member("from", path(source))
            json.member("to", path(key))
            json.member("move", isMove)
        }
        try await write(request, gives: expected, removes: isMove ? source : [])
    }

    private mutating func rollBack() async throws {
        let moment = pick(moments)
        let key = random.oneIn(2) ? [] : pick([[]] + model.keys + moment.document.keys)
        guard model[Array(key.dropLast())] != nil else { return }
        let (path, isAtomic) = (path(key), !random.oneIn(4))
        try await write(
            "rollback \(path) to \(moment.zxid), atomic: \(isAtomic)",
            gives: changed(key, to: moment.document[key]),
            removes: moment.document[key] == nil ? key : []
        ) { [client] in
            func request(isDryRun: Bool) -> Request {
                Request(.POST, "/v1/rollbacks").with { json in
                    json.member("path", path)
                    json.member("to", moment.zxid)
                    json.member("atomic", isAtomic)
                    json.member("dryRun", isDryRun)
                }
            }
            let tag = try await client.send(request(isDryRun: true)).tag
            return try await client.send(request(isDryRun: false).with(header: "If-Match", tag))
        }
    }

    private mutating func export() async throws {
        let moment = random.oneIn(3) ? pick(moments) : nil
        let document = moment?.document ?? model
        let key = random.oneIn(2) ? [] : pick([[]] + document.keys)
        let request = Request(.GET, "/v1/tree", path(key), ["at": moment?.zxid])
        let lines = try await client.send(request).body
        record("\(request.target)\n\(String(decoding: lines, as: UTF8.self))")
        exports.append((key, lines, document[key] ?? .null))
    }

    /// At the export's own path, at another key, or outside of any document.
    private mutating func importFile() async throws {
        if exports.isEmpty { try await export() }
        let (source, lines, value) = pick(exports)
        func request(at path: ZnodePath) -> Request {
            Request(
                .PUT, "/v1/tree", path,
                ["onConflict": "replace", "prune": "true", "parents": "true"]
            ).with(header: "If-Match", "*").with(body: lines)
        }
        if random.oneIn(4) {
            let folder = ZnodePath("\(top)-\(random.next())")
            record("import \(path(source)) at \(folder)/k")
            _ = try await client.send(request(at: folder.appending("k".utf8)))
            return try require(await read(folder).0, equals: .object(["k": value]))
        }
        let key = random.oneIn(2) ? source : anyKey()
        // No path can name a new folder without a name.
        guard
            key.indices.dropLast().allSatisfy({ key[$0] != "" || model[Array(key[...$0])] != nil })
        else { return }
        try await write(request(at: path(key)), gives: changed(key, to: value))
    }

    // MARK: `diff` says "equal" exactly if programs read the same

    private mutating func diff() async throws {
        guard !model.keys.isEmpty, case let first = pick(model.keys) else { return }
        if random.oneIn(2), first != ["b"], let value = model[first] {
            // The same value from another file.
            var wanted = model
            wanted[["b"]] = value
            let body = Array(wanted.json(breakingLists: true).utf8)
            let request = Request(.PUT, "/v1/documents", path([])).with(header: "If-Match", "*")
            try await write(request.with(body: body), gives: wanted)
            if model[first] == nil { return }
        }
        let alike = model.keys.filter { $0 != first && model[$0]?.text == model[first]?.text }
        let second = pick(alike.isEmpty ? model.keys : alike)
        record("diff \(path(first)) \(path(second))")
        let rows = try await SubtreeComparison.rows(from: path(first), to: path(second), client)
            .rows
        let isEqual = rows[all: "results"].isEmpty
        if isEqual == (model[first] == model[second]) { return }
        throw finding(
            "says \(isEqual ? "equal" : "different") of \(model[first]?.kind ?? "") and \(model[second]?.kind ?? "")",
            "")
    }
}
