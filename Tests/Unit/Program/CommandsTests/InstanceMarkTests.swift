import Testing

@testable import Commands

@Suite struct InstanceMarkTests {
    @Test func `only the marks of the same program count`() {
        let texts = [
            InstanceMark(lasted: "01", refused: "03").text(service: "/app web", instance: "other"),
            InstanceMark(lasted: "02").text(service: "/app web", instance: "other"),
            InstanceMark(lasted: "03").text(service: "/app worker", instance: "other"),
            Array("{".utf8),
        ]
        #expect(
            InstanceMark(newestOf: texts, service: "/app web", except: "own")
                == InstanceMark(lasted: "02", refused: "03"))
    }

    @Test func `an instance leaves out its own mark, and reads those of earlier versions`() {
        let own = InstanceMark(lasted: "09").text(service: "web", instance: "own")
        let earlier = Array(#"{"lasted":"03","service":"web"}"#.utf8)
        #expect(
            InstanceMark(newestOf: [own, earlier], service: "web", except: "own").lasted == "03")
        #expect([own, earlier].map(InstanceMark.instance(in:)) == ["own", nil])
    }
}
