import Foundation
import TestSupport

@testable import Settings

/// The configuration of these lines, with the data in an empty folder.
func load(
    _ lines: String..., environment: [String: String] = [:], arguments: [String] = []
) throws -> (configuration: Configuration, warnings: [String]) {
    let scratch = try Scratch()
    let text = (lines + ["dataDir=\(scratch.path)"]).joined(separator: "\n")
    let file = try scratch.write(text, to: "n1.cfg")
    return try withExtendedLifetime(scratch) {
        try Configuration.load(file: file, environment: environment, arguments: arguments)
    }
}

/// What the operator is told of these lines, the folder's name left out.
func refusal(
    of lines: String..., environment: [String: String] = [:], arguments: [String] = []
) -> String? {
    do {
        let scratch = try Scratch()
        let text = (lines + ["dataDir=\(scratch.path)"]).joined(separator: "\n")
        let file = try scratch.write(text, to: "n1.cfg")
        do {
            _ = try Configuration.load(
                file: file, environment: environment, arguments: arguments)
            return nil
        } catch {
            return error.description.replacingOccurrences(of: scratch.path + "/", with: "")
        }
    } catch {
        return "the test could not write its files: \(error)"
    }
}

func passwords(inLoginFile text: String) throws -> [[UInt8]: [UInt8]] {
    let lines = Array(text.utf8).split(separator: 0x0A, omittingEmptySubsequences: false)
    return try JAASFile("jaas", lines: lines.map(Array.init)).passwords(in: "Server")
}
