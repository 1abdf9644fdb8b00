private import CGSSAPI
package import ClientProtocol

/// One login with SASL's mechanism GSSAPI. It needs the keytab, and no KDC.
///
/// - Source: RFC 4752, section 3.2.
package final class KerberosLogin: SASLExchange {
    private enum Stage {
        case awaitingTicket
        /// The client has got this node's proof, and answers with an empty token.
        case proved
        case offered
    }

    private let settings: KerberosSettings
    private var stage = Stage.awaitingTicket
    private var context: gss_ctx_id_t?
    private var keys: gss_cred_id_t?

    /// As in ZooKeeper, the packets after the login are neither signed nor encrypted.
    private static let noSecurityLayer: UInt8 = 1

    package init(_ settings: KerberosSettings) { self.settings = settings }

    deinit {
        var minor: OM_uint32 = 0
        if context != nil { gss_delete_sec_context(&minor, &context, nil) }
        gss_release_cred(&minor, &keys)
    }

    /// - Throws: If the keytab cannot be read, or has no key of the service.
    package func readKeys() throws(SASLFailure) {
        let (keytab, replays) = ("FILE:" + settings.keytab, "file2:" + settings.replayFile)
        try callGSS { minor, _ in CGSSAPIAcquire(minor, settings.principal, keytab, replays, &keys)
        }
    }

    package func step(_ token: [UInt8]) throws(SASLFailure) -> (answer: [UInt8]?, user: String?) {
        switch stage {
        case .awaitingTicket:
            try readKeys()
            let proof = try callGSS(with: token) { minor, input, output in
                gss_accept_sec_context(
                    minor, &context, keys, input, nil, nil, nil, output, nil, nil, nil)
            }
            stage = .proved
            return proof.isEmpty ? try step([]) : (proof, nil)
        case .proved:
            stage = .offered
            let offer = try callGSS(with: [Self.noSecurityLayer, 0, 0, 0]) { minor, input, output in
                gss_wrap(minor, context, 0, 0, input, nil, output)
            }
            return (offer, nil)
        case .offered:
            let choice = try callGSS(with: token) { minor, input, output in
                gss_unwrap(minor, context, input, output, nil, nil)
            }
            guard choice.count >= 4, choice[0] == Self.noSecurityLayer else {
                throw SASLFailure("the client demands a security layer; use TLS instead")
            }
            // The rest of `choice` is a name that the client has picked. Only the ticket counts.
            return (nil, try user())
        }
    }

    private func user() throws(SASLFailure) -> String {
        var (client, service, flags) = (gss_name_t?.none, gss_name_t?.none, OM_uint32(0))
        defer {
            var minor: OM_uint32 = 0
            gss_release_name(&minor, &client)
            gss_release_name(&minor, &service)
        }
        try callGSS { minor, _ in
            gss_inquire_context(minor, context, &client, &service, nil, nil, &flags, nil, nil)
        }
        let names = try [client, service].map { name throws(SASLFailure) in
            String(validating: try callGSS { gss_display_name($0, name, $1, nil) }, as: UTF8.self)
        }
        guard let user = names[0], let own = names[1], flags & OM_uint32(GSS_C_ANON_FLAG) == 0,
            !user.hasPrefix("WELLKNOWN/")
        else { throw SASLFailure("the principal is anonymous, or not UTF-8") }
        return settings.user(user, ofService: own)
    }
}

private typealias Status = UnsafeMutablePointer<OM_uint32>

/// Calls a function of the library, and returns the bytes that it has made.
@discardableResult
private func callGSS(_ function: (Status, gss_buffer_t) -> OM_uint32) throws(SASLFailure) -> [UInt8]
{
    var (minor, output) = (OM_uint32(0), gss_buffer_desc())
    let major = function(&minor, &output)
    let bytes = copyAndRelease(&output)
    if major == 0 { return bytes }
    let (code, kind) = minor == 0 ? (major, GSS_C_GSS_CODE) : (minor, GSS_C_MECH_CODE)
    var more: OM_uint32 = 0
    gss_display_status(&minor, code, kind, nil, &more, &output)
    // The text may contain a name from an unauthenticated client's ticket.
    let text = copyAndRelease(&output).filter { $0 >= 0x20 }.prefix(500)
    throw SASLFailure("Kerberos: " + String(decoding: text, as: UTF8.self))
}

private func callGSS(
    with input: [UInt8], _ function: (Status, gss_buffer_t, gss_buffer_t) -> OM_uint32
) throws(SASLFailure) -> [UInt8] {
    var input = input
    return try callGSS { minor, output in
        input.withUnsafeMutableBytes { bytes in
            var buffer = gss_buffer_desc(length: bytes.count, value: bytes.baseAddress)
            return function(minor, &buffer, output)
        }
    }
}

private func copyAndRelease(_ buffer: inout gss_buffer_desc) -> [UInt8] {
    var minor: OM_uint32 = 0
    defer { gss_release_buffer(&minor, &buffer) }
    return Array(UnsafeRawBufferPointer(start: buffer.value, count: buffer.length))
}
