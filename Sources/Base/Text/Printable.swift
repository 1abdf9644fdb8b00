extension String {
    /// This text with escapes for all characters that a terminal would obey: control characters
    /// except the newline and the tab, and those that change the direction of text. The escapes are
    /// those of JSON, so JSON keeps its meaning.
    package var printable: String {
        if utf8.allSatisfy({ 0x20...0x7E ~= $0 || $0 == 0x0A }) { return self }
        var result = ""
        for scalar in unicodeScalars {
            let properties = scalar.properties
            let isObeyed = properties.generalCategory == .control || properties.isBidiControl
            if isObeyed, scalar != "\n", scalar != "\t" {
                result += "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst()
            } else {
                result.unicodeScalars.append(scalar)
            }
        }
        return result
    }
}
