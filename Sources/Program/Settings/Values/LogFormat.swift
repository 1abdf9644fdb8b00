/// The form of the log. `auto` is text for a terminal, and otherwise JSON.
package enum LogFormat: String, CaseIterable, Sendable {
    case auto, text, json
}
