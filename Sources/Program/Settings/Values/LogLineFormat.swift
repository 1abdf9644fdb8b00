/// The form of the log. `auto` is text for a terminal, and otherwise JSON.
package enum LogLineFormat: String, CaseIterable, Sendable {
    case auto, text, json
}
