import Testing

@testable import aviary

@Suite struct SecretArgumentsTests {
    @Test(
        arguments: [
            ("proxy --token abc", [0, 0, 3]), ("proxy --token=ab=c", [0, 4]),
            ("proxy --token @file", [0, 0, 0]), ("get --user a:ü /x", [0, 0, 4, 0]),
            ("serve --http-token abc", [0, 0, 3]), ("login avylogin_x", [0, 10]),
            ("lock /a -- job --token abc", [0, 0, 0, 0, 0, 0]),
        ] as [(String, [Int])])
    func `only the command's own secrets are hidden`(line: String, lengths: [Int]) {
        let arguments = ["aviary"] + line.split(separator: " ").map(String.init)
        #expect(SecretArguments.lengths(in: arguments) == [0] + lengths)
    }
}
