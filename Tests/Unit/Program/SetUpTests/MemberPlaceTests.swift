import Testing

@testable import SetUp

@Suite struct MemberPlaceTests {
    @Test(arguments: [
        (hasAddress: true, runsHere: true, answers: true, place: MemberPlace.home),
        (true, false, false, .home), (true, false, true, .copy), (false, false, true, .copy),
        (false, true, true, .copy), (false, false, false, .addressGone),
    ])
    func `a member that answers from elsewhere is the original`(
        hasAddress: Bool, runsHere: Bool, answers: Bool, place: MemberPlace
    ) {
        #expect(MemberPlace(hasAddress: hasAddress, runsHere: runsHere, answers: answers) == place)
    }
}
