/// The ensemble's name for a cache file. It is read once for each epoch, and not for each change.
package struct EnsembleName: Sendable {
    private var known: (name: String?, zxid: String)?

    package init() {}

    /// The name of the ensemble whose state has this zxid. A lower zxid also hints at another one.
    package mutating func read(from nodes: EnsembleClient, at zxid: String?) async -> String? {
        let zxid = zxid ?? ""
        var name = known?.name
        if known?.zxid.prefix(8) != zxid.prefix(8) || zxid < known?.zxid ?? "" {
            name = await Self.fetch(nodes)
        }
        known = (name, zxid)
        return name
    }

    package static func fetch(_ nodes: EnsembleClient) async -> String? {
        do {
            let answer = try await nodes.send(Request(.GET, "/v1/node"), within: .zero)
            return try JSONTree(answer.body).members?["ensemble"]?.string
        } catch {
            // A token for a few folders may not read this. The endpoints then identify the ensemble.
            return nil
        }
    }
}
