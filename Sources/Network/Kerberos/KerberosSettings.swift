/// How a node accepts logins with Kerberos.
package struct KerberosSettings: Sendable {
    /// The file with the service's keys. It is read at each login, so keys can change.
    package var keytab = ""
    /// The service; nil for any in the keytab.
    package var principal: String?
    /// The file in which the library notes used tickets, so that none is used twice.
    package var replayFile = ""
    package var removesHost = false
    package var removesRealm = false

    package init() {}

    /// The id in ACLs of a principal `name/host@REALM`. A principal of another realm keeps all its
    /// parts, or it could pass for a local one.
    ///
    /// - Source: ZooKeeper's `SaslServerCallbackHandler`, with the rule DEFAULT.
    func user(_ client: String, ofService service: String) -> String {
        let parts = client.unicodeScalars.split(separator: "@").map(String.init)
        guard parts.count == 2, !client.utf8.contains(UInt8(ascii: "\\")),
            service.hasSuffix("@" + parts[1])
        else { return client }
        let name = removesHost ? String(parts[0].prefix { $0 != "/" }) : parts[0]
        return removesRealm ? name : "\(name)@\(parts[1])"
    }
}
