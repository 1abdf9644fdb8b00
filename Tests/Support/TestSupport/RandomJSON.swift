package import JSON
package import Simulation

package func randomJSON(_ random: inout SeededGenerator, depth: Int = 0) -> String {
    let leaves = [
        "null", #""""#, "1", #""1""#, "1.10", "{}", #""x""#, "[1]", #""[1]""#, #""null""#,
    ]
    let names = ["a", "a/b", "a%2Fb", "a%252Fb", "", "%", ".", "%2E", "😀"].filter { _ in
        Int.random(in: 0..<3, using: &random) == 0
    }
    let members = names.map { name in
        let kind = Int.random(in: 0..<(leaves.count + (depth < 2 ? 5 : 0)), using: &random)
        return #""\#(name)":"#
            + (kind < leaves.count ? leaves[kind] : randomJSON(&random, depth: depth + 1))
    }
    return "{\(members.joined(separator: ","))}"
}

package func parsed(_ text: String) throws -> JSONValue {
    try JSONParser.parse(Array(text.utf8)).sorted
}

/// RFC 7396.
package func merged(_ target: JSONValue?, _ patch: JSONValue) -> JSONValue {
    guard case .object(let changes) = patch else { return patch }
    var members =
        if case .object(let object)? = target { object.members } else { [JSONObject.Member]() }
    for change in changes.members {
        let old = members.first { $0.key == change.key }?.value
        members.removeAll { $0.key == change.key }
        if change.value != .null {
            members.append(.init(key: change.key, value: merged(old, change.value)))
        }
    }
    return JSONValue.object(JSONObject(members)).sorted
}

/// A document or patch with few names, so that two of them often meet.
package func randomDocument(_ random: inout SeededGenerator, depth: Int = 0) -> String {
    var members = Int.random(in: 0..<4, using: &random) == 0 ? [#"".":"own""#] : []
    for name in ["a", "b", "c"] where Bool.random(using: &random) {
        let kind = Int.random(in: 0..<(depth < 2 ? 7 : 4), using: &random)
        let value =
            kind < 4
            ? ["null", #""""#, "1", "2345"][kind] : randomDocument(&random, depth: depth + 1)
        members.append(#""\#(name)":\#(value)"#)
    }
    return "{\(members.joined(separator: ","))}"
}

/// `{"k0":value,"k1":value,…}`.
package func flatDocument(_ numbers: Range<Int>, _ value: String = "1", prefix: String = "k")
    -> String
{
    "{" + numbers.map { #""\#(prefix)\#($0)":\#(value)"# }.joined(separator: ",") + "}"
}
