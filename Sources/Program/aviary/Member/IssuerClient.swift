import Access
import AviaryKit
import Basics
import Commands
import Foundation
import SetUp
import Storage
import TLS
import Text

/// Makes a node's calls to the issuers of JWTs.
///
/// - Source: docs/internals/trust.md, "Issuers".
enum IssuerClient {
    private static let accountFolder: String = "/var/run/secrets/kubernetes.io/serviceaccount"

    static func fetch(_ document: IssuerDocument) async throws -> [UInt8] {
        switch document {
        case .web(let address, let authorities):
            let given = authorities.map { KeyFile("the issuer's CA", content: Array($0.utf8)) }
            return try await get(
                address, trusting: given ?? KeyFile(KeyFile.systemAuthorities), token: nil)
        case .kubernetes(let path):
            let variables = ProcessInfo.processInfo.environment
            guard let host = variables["KUBERNETES_SERVICE_HOST"],
                let port = variables["KUBERNETES_SERVICE_PORT"].flatMap({ Int($0) }),
                let address = HTTPSURL("https://\(HostPort(host: host, port: port))\(path)"),
                let token = try PosixDisk().content(of: accountFolder + "/token")
            else {
                throw SetUpError(
                    "this node is in no pod with a service account's token. With the Helm chart, set mountServiceAccountToken=true. Outside the cluster, give the issuer's URL and --keys"
                )
            }
            return try await get(
                address, trusting: KeyFile(accountFolder + "/ca.crt"),
                token: try TextDecoder.value(in: token))
        }
    }

    private static func get(_ address: HTTPSURL, trusting authorities: KeyFile, token: String?)
        async throws -> [UInt8]
    {
        // Many issuers build their own URL from Host, so this field must not get a port that the URL lacks.
        var headers = ["Host": address.authority, "User-Agent": "aviary/\(Aviary.version)"]
        headers["Authorization"] = token.map { "Bearer " + $0 }
        let call = SingleRequest(
            tls: try TLSContext(TLSContext.Settings(authorities: authorities)),
            certificateOptions: "--issuer-ca")
        do {
            return try await call.get(
                address.target, at: address.origin, headers: headers, within: .seconds(5))
        } catch {
            throw SetUpError(String("\(error)".prefix(500)))
        }
    }
}
