import ArgumentParser
import AviaryKit
import JSON
import Text

struct TrustCommand: AdministrativeCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "trust",
        abstract: "Accept the tokens (JWTs) of a company login, Kubernetes or a CI service.",
        discussion: """
            Such a token gets its rights from rules. Running the command again replaces all of the issuer's \
            options and fetches its keys, and keeps its rules. For a second audience, such as that of programs, \
            trust the same URL under another name.

              aviary access trust corp https://id.example.org --audience CLIENT_ID --name-claim email --sign-in
              aviary access add ops admin --issuer corp --claim groups=ops
              aviary access trust k8s --kubernetes --audience aviary-prod
            """)

    @Argument(help: "A short name for the issuer, for rules and the history.") var name: String
    @Argument(help: "The issuer's URL, exactly as in the claim iss.") var url: String?
    @Option(help: "What the claim aud must contain. For a company login, the client id.")
    var audience: String
    @Option(help: .init("The claim that names a token's owner.", valueName: "claim")) var nameClaim:
        String = "sub"
    @Flag(help: "Offer this issuer in the dashboard.") var signIn: Bool = false
    @Flag(help: "Trust the cluster in which the nodes run, instead of a URL.") var kubernetes:
        Bool = false
    @Option(
        help: .init(
            "The CA certificate of the issuer's HTTPS, if it is a private one.", valueName: "file"),
        completion: .file())
    var issuerCa: String?
    @Option(
        help: .init(
            "The issuer's key set (JWKS), if the nodes cannot reach the issuer.", valueName: "file"),
        completion: .file())
    var keys: String?
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws {
        if name.isEmpty || name.contains("/") {
            throw ValidationError("Give a short name first, and then the URL.")
        }
        if kubernetes == (url != nil) {
            throw ValidationError("Give either the issuer's URL or --kubernetes.")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let authorities = try issuerCa.map(Self.authorities)
        let keys = try keys.map(Self.keys)
        var request = Request(.PUT, issuerTarget(name)).with { json in
            json.member("url", ifPresent: url)
            json.member("audience", audience)
            json.member("nameClaim", nameClaim)
            json.member("signIn", signIn)
            json.member("kubernetes", kubernetes)
            json.member("ca", ifPresent: authorities)
            json.member("keys", ifPresent: keys)
        }.with(header: "Request-Timeout", "15s")
        request.patience = .seconds(20)
        let answer = try await client.send(request).json()
        warnOfUnconfirmed(answer)
        if format.json { return output(json: answer) }
        if let changes = answer["changes"]?.array {
            output(
                line: "\(name) was trusted already. "
                    + (changes.isEmpty ? "Its options and keys stay the same." : "This changes:"))
            for change in changes { output(line: "  " + (change.string ?? "")) }
        }
        output(
            line:
                "The ensemble trusts \(answer[cell: "url"]) as \(name). Its tokens get rights from rules:"
        )
        output(line: "  aviary access add NAME RIGHTS --issuer \(name) --claim CLAIM=VALUE")
        if signIn {
            output(
                line:
                    "At the issuer, allow each address of the dashboard as a redirect, with the path /signed-in."
            )
        }
    }

    private static func authorities(in file: String) throws(AviaryError) -> String {
        let certificates = PEM.publicPart(
            of: try readInput("@" + file, as: TextDecoder.utf8WithoutZeros))
        if certificates.isEmpty {
            throw AviaryError(.usage, "\(file) has no certificate in the format PEM")
        }
        return String(decoding: certificates, as: UTF8.self)
    }

    private static func keys(in file: String) throws(AviaryError) -> JSONValue {
        let text = try readInput("@" + file, as: TextDecoder.utf8WithoutZeros)
        let set: JSONValue
        do { set = try JSONParser.parse(text) } catch {
            throw AviaryError(.usage, "\(file) is no key set in JSON (JWKS): \(error)")
        }
        guard let keys = set["keys"]?.array else {
            throw AviaryError(
                .usage, "\(file) has no list `keys`. Save the document at the issuer's jwks_uri")
        }
        if keys.contains(where: { $0["d"] != nil }) {
            throw AviaryError(.usage, "\(file) has a private key. Use the public key set")
        }
        return .array(keys)
    }
}

struct DistrustCommand: AdministrativeCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "distrust", abstract: "Refuse all tokens of an issuer, and remove its rules.")

    @Argument(help: "The issuer's name, as `aviary access list` shows it.") var name: String
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let answer = try await client.send(Request(.DELETE, issuerTarget(name))).json()
        let rules = answer[all: "rules"].compactMap(\.string).joined(separator: ", ")
        let line =
            "\(name) is no longer trusted."
            + (rules.isEmpty ? "" : " Its rules are removed: \(rules).")
        format.json ? output(json: answer) : output(line: line)
        warnOfUnconfirmed(answer)
    }
}

private func issuerTarget(_ name: String) -> String {
    "/v1/issuers/" + Request.escaped(name.utf8).replacing("/", with: "%2f")
}
