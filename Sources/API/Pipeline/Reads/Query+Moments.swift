package import APITypes
import Dispatch
package import Jute
import Routes
import Synchronization
import Text

extension Query {
    /// A parameter that is a zxid or a time.
    ///
    /// - Throws: `bad-parameter` for any other value.
    package func zxidOrTime(_ name: String, now: @autoclosure () -> Int64) throws(Problem)
        -> HistoryPoint?
    {
        guard let text = try text(name) else { return nil }
        return try HistoryPoint(text, parameter: name, now: now())
    }
}

extension HistoryPoint {
    /// - Throws: `bad-parameter` if the text names no moment.
    package init(_ text: String, parameter name: String, now: Int64) throws(Problem) {
        do {
            try self.init(parsing: text, now: now)
        } catch {
            throw Problem(.badParameter, "The parameter \(name) \(error).")
        }
    }
}
