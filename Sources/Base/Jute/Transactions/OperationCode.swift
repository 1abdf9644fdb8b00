/// The numbers of operations. Requests and transactions use the same numbers.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Operation codes";
///   docs/internals/zookeeper/files.md, "Transaction bodies".
@usableFromInline
package struct OperationCode: RawRepresentable, Hashable, Sendable {
    @usableFromInline package var rawValue: Int32

    @inlinable
    package init(rawValue: Int32) {
        self.rawValue = rawValue
    }

    package static let create = OperationCode(rawValue: 1)
    package static let delete = OperationCode(rawValue: 2)
    package static let setData = OperationCode(rawValue: 5)
    package static let setACL = OperationCode(rawValue: 7)
    package static let sync = OperationCode(rawValue: 9)
    package static let check = OperationCode(rawValue: 13)
    package static let multi = OperationCode(rawValue: 14)
    package static let create2 = OperationCode(rawValue: 15)
    package static let reconfig = OperationCode(rawValue: 16)
    package static let createContainer = OperationCode(rawValue: 19)
    package static let deleteContainer = OperationCode(rawValue: 20)
    package static let createTTL = OperationCode(rawValue: 21)
    /// Only Aviary has this request. No transaction has this type.
    package static let handOver = OperationCode(rawValue: 1_001)
    package static let createSession = OperationCode(rawValue: -10)
    package static let closeSession = OperationCode(rawValue: -11)
    package static let error = OperationCode(rawValue: -1)
}

extension OperationCode: CustomStringConvertible {
    /// ZooKeeper's name for a type that can be in the history; the number for all other types.
    @usableFromInline package var description: String {
        switch self {
        case .create: "create"
        case .create2: "create2"
        case .createContainer: "createContainer"
        case .createTTL: "createTTL"
        case .delete: "delete"
        case .deleteContainer: "deleteContainer"
        case .setData: "setData"
        case .setACL: "setACL"
        case .multi: "multi"
        case .reconfig: "reconfig"
        case .closeSession: "closeSession"
        default: "\(rawValue)"
        }
    }
}
