import Jute

/// Numbers the ACLs of one transaction from 1. They are told apart by their addresses, because the tree
/// stores equal ACLs only once. The transaction keeps them in memory, so the addresses stay valid.
struct ACLNumbers {
    /// Most transactions have at most one, which then needs no table.
    private var first: UnsafePointer<ACL>??
    private var others: [UnsafePointer<ACL>?: Int32] = [:]

    /// Whether the ACL has the number 1.
    func isFirst(_ acl: [ACL]) -> Bool { first == .some(acl.address) }

    mutating func add(_ acl: [ACL]) -> (number: Int32, isNew: Bool) {
        let address = acl.address
        guard let first else {
            first = .some(address)
            return (1, true)
        }
        if let known = address == first ? 1 : others[address] { return (known, false) }
        let number = Int32(others.count + 2)
        others[address] = number
        return (number, true)
    }
}
