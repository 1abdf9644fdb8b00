import JSON
import Jute

extension JSONValue {
    /// A time, a duration, a size or a count; nil unless it is plausible. Each number from a member or a
    /// file is read in this way, except ids, with which nothing calculates.
    var figure: Int64? { integer.flatMap { Int64.plausible ~= $0 ? $0 : nil } }
}
