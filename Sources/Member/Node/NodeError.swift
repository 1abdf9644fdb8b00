/// Why a node cannot start or continue: one line for its operator.
package struct NodeError: Error, Equatable, Sendable, CustomStringConvertible {
    package var description: String
}
