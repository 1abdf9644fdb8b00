import Settings
import Text

/// A configuration file with new values. All other lines and comments stay as they are.
struct ConfigurationEdit {
    private(set) var lines: [[UInt8]]
    /// The keys whose lines became comments, because `cluster.managed` takes their place.
    private(set) var dropped: [String] = []

    init(_ old: [[UInt8]], setting values: [String: String], dropping unwanted: Set<String> = []) {
        lines = Array(old.reversed().drop(while: \.isEmpty).reversed())
        var missing = values.filter { !unwanted.contains($0.key) }
        for line in PropertiesFile(lines: lines).lines {
            if ConfigurationKey.isManaged(line.key) || unwanted.contains(line.key) {
                dropped.append(line.key)
            } else if values[line.key] ?? line.value == line.value {
                missing[line.key] = nil
                continue
            }
            for index in (line.number - 1)..<lines.count {
                lines[index].insert(UInt8(ascii: "#"), at: 0)
                // After an odd number of backslashes, the value goes on in the next line.
                if lines[index].reversed().prefix(while: { $0 == UInt8(ascii: "\\") }).count
                    .isMultiple(of: 2)
                {
                    break
                }
            }
        }
        if missing.isEmpty { return }
        let added = missing.sorted(by: <).map {
            "\($0)="
                + $1.replacing("\\", with: "\\\\").replacing("\n", with: "\\n").replacing(
                    "\r", with: "\\r")
        }
        lines += ((lines.isEmpty ? [] : [""]) + ["# Set by aviary init, join or restore."] + added)
            .map { Array($0.utf8) }
    }

    var content: [UInt8] { lines.flatMap { $0 + [0x0A] } }
}
