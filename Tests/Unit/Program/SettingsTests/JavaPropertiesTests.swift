import Foundation
import Simulation
import TestSupport
import Testing
import Text

@testable import Settings

@Suite(.enabled(if: getenv("AVIARY_TEST_MORE") != nil, "needs a JDK"))
struct JavaPropertiesTests {
    /// Prints each file's keys and values, trimmed as ZooKeeper trims them.
    private static let program = """
        import java.io.*;
        import java.util.*;
        class Read {
            static String units(Object text) {
                return Arrays.toString(text.toString().trim().chars().toArray());
            }
            public static void main(String[] files) throws IOException {
                for (String file : files) {
                    try (Reader in = new InputStreamReader(new FileInputStream(file), "UTF-8")) {
                        new Properties() {
                            public Object put(Object key, Object value) {
                                if (!units(key).equals("[]")) System.out.print(units(key) + units(value));
                                return null;
                            }
                        }.load(in);
                    }
                    System.out.println();
                }
            }
        }
        """

    private static let pieces = [
        "a", "b", "server.1", "t", "n", "=", ":", " ", "\t", "\u{c}", "#", "!", "\"", "\\", "\\\\",
        "\n", "\n", "\r", "\r\n", "\\\n", "\\\r\n", "\\u00e4", "x\\ud83d\\ude00", "ö",
    ]

    @Test func `random files have the keys and values that Java reads`() throws {
        var random = SeededGenerator(seed: testSeed)
        let scratch = try Scratch()
        let texts = (0..<3_000).map { _ in
            (0..<Int.random(in: 1...30, using: &random))
                .compactMap { _ in Self.pieces.randomElement(using: &random) }.joined()
        }
        let files = texts.indices.map { "\(scratch.path)/\($0)" }
        for (text, file) in zip(texts, files) {
            try Data(text.utf8).write(to: URL(filePath: file))
        }
        let (java, output) = (Process(), Pipe())
        java.executableURL = URL(filePath: "/usr/bin/env")
        java.arguments = ["java", try scratch.write(Self.program, to: "Read.java")] + files
        java.standardOutput = output
        try java.run()
        let printed = String(
            decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        let expected = printed.components(separatedBy: "\n")
        try #require(expected.count == files.count + 1)
        for (index, file) in files.enumerated() {
            let read = try PropertiesFile(reading: file).lines.filter { !$0.key.isEmpty }
                .map { "\(Array($0.key.utf16))\(Array($0.value.utf16))" }.joined()
            try #require(
                read == expected[index], "\(texts[index].debugDescription), seed \(testSeed)")
        }
        withExtendedLifetime(scratch) {}
    }
}
