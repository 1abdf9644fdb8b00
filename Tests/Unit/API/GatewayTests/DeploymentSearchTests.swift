import Foundation
import GatewayTesting
import HTTPServer
import JSON
import Simulation
import Testing

/// Deployments, people and programs write the same keys. A deployment or a rollback must stop exactly if
/// it would lose what a person or a program has written.
///
/// - Source: docs/internals/history.md, "Last writers".
struct DeploymentSearchTests {
    private static let environment = ProcessInfo.processInfo.environment

    @Test func `seeds lose no work, and give no false alarm`() async throws {
        let first = Self.environment["AVIARY_DEPLOYMENT_SEED"].flatMap { UInt64($0) } ?? 1
        let end = first + (Self.environment["AVIARY_DEPLOYMENT_SEEDS"].flatMap { UInt64($0) } ?? 40)
        var (findings, counts): ([String], [String: Int]) = ([], [:])
        // A new node keeps the history short.
        for start in stride(from: first, to: end, by: 100) {
            try await LoneGateway.run { lone in
                for seed in start..<min(start + 100, end) {
                    var trial = DeploymentTrial(seed: seed, on: lone)
                    if let finding = await trial.run() { findings.append(finding) }
                    counts.merge(trial.counts, uniquingKeysWith: +)
                }
            }
        }
        let shortest = findings.sorted { $0.count < $1.count }.prefix(3).joined(separator: "\n\n")
        #expect(findings.isEmpty, "\(findings.count) seeds, such as:\n\(shortest)")
        let needed = [
            "goes", "stops for hand", "stops for program", "forced", "adopts", "rollback stops",
        ]
        #expect(end - first < 40 || needed.filter { counts[$0] == nil } == [])
    }
}

private struct DeploymentTrial {
    /// What the model knows of one key.
    private struct Key {
        var value: Int?
        /// The value before the last writes by hand.
        var deployed: Int?
        var handWrites = 0
        /// Whether a program has written `deployed`, or has deleted the key.
        var isOfProgram = false
    }

    private static let names = ["a", "b", "f/a", "f/b", "g/a"]

    private let lone: LoneGateway
    private let top: String
    private var random: SeededGenerator
    private var keys = Dictionary(uniqueKeysWithValues: names.map { ($0, Key()) })
    /// The folders stay when they lose their keys, until a deployment prunes them.
    private var folders: Set<String> = []
    private var file: [String: Int] = [:]
    private var moments: [(zxid: String, values: [String: Int], folders: Set<String>)] = []
    private var story: [String] = []
    private(set) var counts: [String: Int] = [:]
    private let hasOnlyDeployments: Bool

    init(seed: UInt64, on lone: LoneGateway) {
        (self.lone, top, random) = (lone, "/s\(seed)", SeededGenerator(seed: seed))
        hasOnlyDeployments = seed.isMultiple(of: 8)
    }

    private var values: [String: Int] { keys.compactMapValues(\.value) }

    /// - Returns: The story of a finding.
    mutating func run() async -> String? {
        let hasPrograms = random.oneIn(2)
        for step in 0..<30 {
            let name = Self.names[Int.random(in: Self.names.indices, using: &random)]
            let value = random.oneIn(3) ? nil : Int.random(in: 1...3, using: &random)
            var fault: String?
            switch step == 0 || hasOnlyDeployments ? 0 : Int.random(in: 0..<8, using: &random) {
            case 0...2:
                file[name] = value
                // Git often follows a fix.
                if random.oneIn(3) { file = values }
                fault = await deploy(prunes: random.oneIn(2), isForced: step > 0 && random.oneIn(6))
            case 3 where hasPrograms: fault = await write(value, to: name, isProgram: true)
            case 4: fault = await rollBack()
            default: fault = await write(value, to: name, isProgram: false)
            }
            let read = await lone.get("/v1/documents\(top)")
            let found = Self.names.reduce(into: [String: Int]()) { found, name in
                found[name] = name.split(separator: "/").reduce(
                    Optional(JSONValue.object(read.json))
                ) {
                    $0?.member(String($1))
                }?.integer.map(Int.init)
            }
            if let fault = fault ?? (found == values ? nil : "the document is \(read.text)") {
                return (story + [fault]).joined(separator: "\n")
            }
            moments.append((read.headers["Aviary-Zxid"] ?? "", values, folders))
        }
        return nil
    }

    private mutating func send(
        _ method: HTTPMethod, _ target: String, _ body: String = "",
        _ headers: [(String, String)] = []
    ) async -> HTTPResponse {
        let response = await lone.send(method, target, body, headers)
        story.append("\(method.rawValue) \(target) \(body) \(headers) -> \(response.status)")
        return response
    }

    private static func folder(of name: String) -> String? {
        name.contains("/") ? String(name.prefix(1)) : nil
    }

    private mutating func write(_ value: Int?, to name: String, isProgram: Bool) async -> String? {
        if keys[name]?.value == nil, value == nil || isProgram { return nil }
        let target = "/v1/znodes\(top)/\(name)"
        let tag = await lone.get(target).headers["ETag"] ?? ""
        // The dashboard states its purpose, and curl does not.
        let stated =
            random.oneIn(2) && tag != #""0""#
            ? [("Aviary-Purpose", "edit"), ("If-Match", tag)] : []
        let headers = isProgram ? [("If-Match", tag)] : stated
        let response =
            if let value {
                await send(.put, target + (headers.isEmpty ? "?parents" : ""), "\(value)", headers)
            } else {
                await send(.delete, target, "", headers)
            }
        if isProgram {
            keys[name] = Key(value: value, deployed: value, isOfProgram: true)
        } else {
            writeByHand(value, to: name)
        }
        return response.status < 300 ? nil : response.text
    }

    private mutating func writeByHand(_ value: Int?, to name: String) {
        keys[name]?.value = value
        keys[name]?.handWrites += 1
        if value != nil, let folder = Self.folder(of: name) { folders.insert(folder) }
    }

    /// Whether a change of the key would rewind a program. Its keys may return with their folder.
    private func rewindsProgram(_ name: String, forDeployment: Bool) -> Bool {
        guard let key = keys[name], key.isOfProgram else { return false }
        guard key.value == nil else {
            return key.handWrites == 0 || forDeployment && key.value == key.deployed
        }
        return key.handWrites <= 1 && Self.folder(of: name).map(folders.contains) != false
    }

    private func losesHandsWork(_ name: String, to new: Int?) -> Bool {
        guard let key = keys[name], key.value != key.deployed else { return false }
        if key.isOfProgram, key.value == nil, key.handWrites == 1 { return false }
        return key.deployed != nil || new == nil
    }

    private mutating func deploy(prunes: Bool, isForced: Bool) async -> String? {
        let changed = Self.names.filter {
            file[$0] != keys[$0]?.value && (prunes || file[$0] != nil)
        }
        var wanted: [String: String] = [:]
        for name in changed {
            wanted["\(top)/\(name)"] =
                rewindsProgram(name, forDeployment: true)
                ? "program" : losesHandsWork(name, to: file[name]) ? "hand" : nil
        }
        let groups = Dictionary(grouping: file.sorted { $0.key < $1.key }) {
            Self.folder(of: $0.key) ?? ""
        }
        let members = groups.sorted { $0.key < $1.key }.map { folder, pairs in
            let inner = pairs.map { #""\#($0.key.suffix(1))":\#($0.value)"# }.joined(separator: ",")
            return folder.isEmpty ? inner : #""\#(folder)":{\#(inner)}"#
        }
        let (method, body): (HTTPMethod, String) = (
            prunes ? .put : .patch, "{\(members.joined(separator: ","))}"
        )
        let (target, purpose) = ("/v1/documents\(top)", ("Aviary-Purpose", "deploy"))
        let preview = JSONValue.object(await send(method, target + "?dryRun", body, [purpose]).json)
        let named = preview[all: "inUse"].map { ($0["path"]?.string ?? "", $0["by"]?.string ?? "") }
        guard Dictionary(uniqueKeysWithValues: named) == wanted else {
            return "in use: \(named), not \(wanted)"
        }
        let approval = isForced ? preview["plan"]?.string : moments.isEmpty ? nil : "*"
        let done = await send(
            method, target, body, [purpose] + (approval.map { [("If-Match", $0)] } ?? []))
        guard done.status == (wanted.isEmpty || isForced ? 200 : 409) else { return done.text }
        counts[
            wanted.values.min().map { isForced ? "forced" : "stops for \($0)" } ?? "goes",
            default: 0] += 1
        if done.status == 409 { return nil }
        if preview["adopts"] != nil { counts["adopts", default: 0] += 1 }
        let inFile = Set(file.keys.compactMap(Self.folder))
        for name in Self.names {
            guard let key = keys[name] else { continue }
            let folder = Self.folder(of: name)
            // A deployment that has a key's folder, or prunes it, agrees with the key's deletion.
            let agrees =
                key.value == nil && losesHandsWork(name, to: 0)
                && folder.map { inFile.contains($0) || prunes || !folders.contains($0) } != false
            if changed.contains(name) || file[name] != nil && key.handWrites > 0 || agrees {
                keys[name] = Key(value: file[name], deployed: file[name])
            }
        }
        folders = prunes ? inFile : folders.union(inFile)
        return nil
    }

    /// A script goes on only if the dry run names nothing.
    private mutating func rollBack() async -> String? {
        let moment = moments[Int.random(in: moments.indices, using: &random)]
        let changed = Self.names.filter { moment.values[$0] != keys[$0]?.value }
        let wanted = changed.filter { rewindsProgram($0, forDeployment: false) }.map {
            "\(top)/\($0)"
        }
        let members = #""path":"\#(top)","to":"\#(moment.zxid)""#
        let preview = await send(.post, "/v1/rollbacks", #"{\#(members),"dryRun":true}"#)
        let named = JSONValue.object(preview.json)[all: "inUse"].compactMap { $0["path"]?.string }
        guard named == wanted else { return "in use: \(named), not \(wanted)" }
        guard wanted.isEmpty else {
            counts["rollback stops", default: 0] += 1
            return nil
        }
        let done = await send(
            .post, "/v1/rollbacks", "{\(members)}", [("If-Match", preview.headers["ETag"] ?? "")])
        for name in changed { writeByHand(moment.values[name], to: name) }
        folders = moment.folders
        return done.status == 200 ? nil : done.text
    }
}

extension JSONValue {
    fileprivate func member(_ name: String) -> JSONValue? {
        guard case .object(let object) = self else { return nil }
        return object.members.first { $0.key.elementsEqual(name.utf8) }?.value
    }
}
