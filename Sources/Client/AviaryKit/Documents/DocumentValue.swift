import Foundation

/// A document, or a part of one, for programs that have no type of their own for it.
public enum DocumentValue: Codable, Equatable, Sendable {
    case text(String)
    case integer(Int64)
    case number(Double)
    case bool(Bool)
    case array([DocumentValue])
    case object([String: DocumentValue])
    /// In a patch, this deletes a znode.
    case null

    /// With `exact`, every value comes back with its type. `text` is a view with strings, only for reading.
    public enum Form: String, Sendable { case text, exact }

    /// The member of this name; nil if it is missing, or if this is no object.
    public subscript(name: String) -> DocumentValue? {
        if case .object(let members) = self { members[name] } else { nil }
    }

    public var text: String? { if case .text(let text) = self { text } else { nil } }

    public init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        // A decoder does not tell the kind of a value, so each one is tried.
        func read<Content: Decodable>(_ make: (Content) -> Self) -> Self? {
            (try? value.decode(Content.self)).map(make)
        }
        let scalar: Self? =
            value.decodeNil() ? .null : read(Self.text) ?? read(Self.bool) ?? read(Self.integer)
        self =
            try scalar ?? read(Self.number) ?? read(Self.array)
            ?? .object(value.decode([String: Self].self))
    }

    public func encode(to encoder: any Encoder) throws {
        var value = encoder.singleValueContainer()
        switch self {
        case .text(let text): try value.encode(text)
        case .integer(let number): try value.encode(number)
        case .number(let number): try value.encode(number)
        case .bool(let bool): try value.encode(bool)
        case .array(let items): try value.encode(items)
        case .object(let members): try value.encode(members)
        case .null: try value.encodeNil()
        }
    }
}

extension DocumentValue: CustomStringConvertible {
    /// The value as JSON.
    public var description: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do { return String(decoding: try encoder.encode(self), as: UTF8.self) } catch {
            return "\(error)"
        }
    }
}
