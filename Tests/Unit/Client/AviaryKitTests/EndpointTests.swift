import AviaryKit
import Testing

@Suite struct EndpointTests {
    @Test(arguments: [
        ("a_b-c.org", "https://a_b-c.org:7181"), ("v1:1/", "https://v1:1"),
        ("HTTP://v1/v1/", "http://v1:80"), ("https://localhost/v1", "https://localhost:443"),
        ("[::1]", "http://[::1]:7181"), ("[fe80::1%eth0]:2", "https://[fe80::1%eth0]:2"),
        ("127.0.255.1:1", "http://127.0.255.1:1"), ("127.0.0.08:1", "https://127.0.0.08:1"),
        ("127.0.0.256:1", "https://127.0.0.256:1"), ("127.0.0.1.:1", "https://127.0.0.1.:1"),
        ("localhost:1", "http://localhost:1"), ("a.localhost:1", "https://a.localhost:1"),
    ])
    func `an address is completed`(text: String, url: String) {
        #expect(AviaryEndpoint(text)?.description == url)
    }

    @Test(arguments: [
        "", "http://", "ftp://a", "a:", "a:+1", "a:65536", "a:1:2", "::1", "[::1", "[]", "[::1]2",
        "a//", "a/v2", "user@a", "ä", "a b",
    ])
    func `a malformed address is refused`(text: String) { #expect(AviaryEndpoint(text) == nil) }
}
