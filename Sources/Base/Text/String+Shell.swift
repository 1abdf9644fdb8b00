extension String {
    /// This text as one word of a command that a user copies into a shell.
    package var quotedForShell: String {
        allSatisfy { $0.isLetter || $0.isNumber || "/._-:,".contains($0) }
            ? self : "'" + replacing("'", with: #"'\''"#) + "'"
    }
}
