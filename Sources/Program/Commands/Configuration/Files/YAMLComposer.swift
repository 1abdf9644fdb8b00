import AviaryKit
private import CYaml
import JSON

/// A part of a YAML document, with its aliases and merges resolved.
struct YAMLNode {
    enum Content {
        /// A scalar is plain if it has no quotes, and is no block.
        case scalar(String, isPlain: Bool)
        case sequence([YAMLNode])
        case mapping([(name: [UInt8], value: YAMLNode)])
    }

    var content: Content
    /// A standard tag without its prefix, such as `str`.
    var tag: String?
    var line: Int
    var depth: Int = 0

    var isEmpty: Bool { if case .scalar("", true) = content { true } else { false } }

    func syntaxError(_ text: String) -> AviaryError { AviaryError(.usage, "line \(line): \(text)") }
}

/// Builds nodes from the events of LibYAML. Unlike Yams' own composer, it checks the limits while it reads,
/// and its errors quote no value.
final class YAMLComposer {
    private let parser: UnsafeMutablePointer<yaml_parser_t> = .allocate(capacity: 1)
    private var event = yaml_event_t()
    private var anchors: [String: (node: YAMLNode, weight: Int)] = [:]
    /// The size of the document so far, with each alias in full.
    private var weight: Int = 0

    /// A list may be as deep again as the document around it.
    private static let maxDepth: Int = 2 * Document.maxDepth
    private static let nodeWeight: Int = 32

    private init() { yaml_parser_initialize(parser) }

    deinit {
        yaml_event_delete(&event)
        yaml_parser_delete(parser)
        parser.deallocate()
    }

    /// The documents of a text.
    static func documents(in text: String) throws(AviaryError) -> [YAMLNode] {
        try (Array(text.utf8) + [0]).withUnsafeBufferPointer { bytes throws(AviaryError) in
            let composer = YAMLComposer()
            yaml_parser_set_input_string(composer.parser, bytes.baseAddress, bytes.count - 1)
            var found: [YAMLNode] = []
            while try composer.advance() != YAML_STREAM_END_EVENT {
                guard composer.event.type == YAML_DOCUMENT_START_EVENT else { continue }
                composer.anchors = [:]
                if let node = try composer.next(level: 0) { found.append(node) }
            }
            return found
        }
    }

    private func advance() throws(AviaryError) -> yaml_event_type_t {
        yaml_event_delete(&event)
        if yaml_parser_parse(parser, &event) == 1 { return event.type }
        let state = parser.pointee
        let before = UnsafeBufferPointer(
            start: state.input.string.start, count: state.problem_offset)
        let line =
            state.error == YAML_READER_ERROR ? before.count { $0 == 0x0A } : state.problem_mark.line
        let context = state.context.map {
            ", \(String(cString: $0)) from line \(state.context_mark.line + 1)"
        }
        let problem = state.problem.map { String(cString: $0) } ?? "it is not YAML"
        if problem.hasPrefix("Maximum nesting") {
            throw AviaryError(.usage, "line \(line + 1): it is nested too deeply")
        }
        let hint =
            problem.hasSuffix("start any token")
            ? " (a tab in an indent, or @, ` or % without quotes)" : ""
        throw AviaryError(.usage, "line \(line + 1): \(problem)\(hint)\(context ?? "")")
    }

    /// Nil at the end of a list or a mapping.
    private func next(level: Int) throws(AviaryError) -> YAMLNode? {
        let (type, start) = (try advance(), weight)
        var node = YAMLNode(content: .sequence([]), line: event.start_mark.line + 1)
        guard level <= Self.maxDepth else { throw node.syntaxError("it is nested too deeply") }
        var anchor: String?
        switch type {
        case YAML_ALIAS_EVENT:
            guard let known = anchors[String(cString: event.data.alias.anchor)] else {
                throw node.syntaxError(
                    "this alias has no anchor before it; put a text that begins with * in quotes")
            }
            (node.content, node.tag, node.depth) = (
                known.node.content, known.node.tag, known.node.depth
            )
            weight += known.weight
        case YAML_SCALAR_EVENT:
            let scalar = event.data.scalar
            anchor = try applyTagAndAnchor(&node, anchor: scalar.anchor, tag: scalar.tag)
            let text = String(
                decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length),
                as: UTF8.self)
            node.content = .scalar(text, isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE)
            weight += scalar.length
        case YAML_SEQUENCE_START_EVENT:
            anchor = try applyTagAndAnchor(
                &node, anchor: event.data.sequence_start.anchor, tag: event.data.sequence_start.tag)
            node.content = .sequence(try items(of: &node, level: level))
        case YAML_MAPPING_START_EVENT:
            anchor = try applyTagAndAnchor(
                &node, anchor: event.data.mapping_start.anchor, tag: event.data.mapping_start.tag)
            node.content = .mapping(try Self.members(items(of: &node, level: level)))
        default: return nil
        }
        weight += Self.nodeWeight
        guard weight <= Document.maxBytes + 2 * Self.nodeWeight * Document.maxZnodes else {
            throw node.syntaxError(DocumentBudget.limits)
        }
        guard level + node.depth <= Self.maxDepth else {
            throw node.syntaxError("it is nested too deeply")
        }
        if let anchor { anchors[anchor] = (node, weight - start) }
        return node
    }

    /// Sets the tag, and returns the anchor.
    private func applyTagAndAnchor(
        _ node: inout YAMLNode, anchor: UnsafeMutablePointer<UInt8>?,
        tag: UnsafeMutablePointer<UInt8>?
    )
        throws(AviaryError) -> String?
    {
        node.tag = tag.map { String(String(cString: $0).trimmingPrefix("tag:yaml.org,2002:")) }.map
        { $0 == "!" ? "str" : $0 }
        let known = [
            "str", "int", "float", "bool", "null", "binary", "timestamp", "map", "seq", "set",
            "omap", "pairs", "merge",
        ]
        if let tag = node.tag, !known.contains(tag) {
            // Another tag of a scalar may be a password that lacks its quotes.
            let isNamed =
                event.type != YAML_SCALAR_EVENT
                || ["!vault", "!include", "!secret", "!Ref", "!Sub"].contains(tag)
            throw node.syntaxError(
                "the tag \(isNamed ? tag : "after !") means something only to other programs; put the value in quotes"
            )
        }
        return anchor.map { String(cString: $0) }
    }

    private func items(of node: inout YAMLNode, level: Int) throws(AviaryError) -> [YAMLNode] {
        var items: [YAMLNode] = []
        while let item = try next(level: level + 1) {
            items.append(item)
            node.depth = max(node.depth, item.depth + 1)
        }
        return items
    }

    /// Pairs names and values, and adds the members that `<<` merges.
    private static func members(_ items: [YAMLNode]) throws(AviaryError) -> [(
        name: [UInt8], value: YAMLNode
    )] {
        var (own, merged):
            ([(name: [UInt8], value: YAMLNode)], [(name: [UInt8], value: YAMLNode)]) = ([], [])
        var seen: Set<[UInt8]> = []
        for index in stride(from: 1, to: items.count, by: 2) {
            let (key, value) = (items[index - 1], items[index])
            guard case .scalar(let name, let isPlain) = key.content else {
                throw key.syntaxError("a name must be text; put {{…}} in quotes")
            }
            guard seen.insert(Array(name.utf8)).inserted else {
                throw key.syntaxError(
                    "duplicate name \(name.prefix(100))"
                        + (name == "<<" ? "; write <<: [*a, *b]" : ""))
            }
            guard name == "<<", isPlain else {
                own.append((Array(name.utf8), value))
                continue
            }
            let sources =
                if case .sequence(let several) = value.content { several } else { [value] }
            for source in sources {
                guard case .mapping(let more) = source.content else {
                    throw key.syntaxError("<< needs a mapping")
                }
                merged += more
            }
        }
        return own + merged.filter { seen.insert($0.name).inserted }
    }
}
