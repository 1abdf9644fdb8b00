import Node
package import ZnodeTree

/// The `type` of an event.
package enum EventKind: String, CaseIterable, Sendable {
    case created
    case changed
    case deleted
    /// The list of children changed.
    case children
    case acl

    var kinds: Interest.Kinds {
        switch self {
        case .created: .created
        case .changed: .dataChanged
        case .deleted: .deleted
        case .children: .childrenChanged
        case .acl: .aclChanged
        }
    }

    package init(_ kind: Change.Kind) {
        switch kind {
        case .created: self = .created
        case .dataChanged: self = .changed
        case .deleted: self = .deleted
        case .aclChanged: self = .acl
        }
    }
}
