import Basics
import Commands
import Pipeline
import Settings
import Storage
import TLS
import Text
import Zab

extension ExistingNode {
    /// Writes the `LostSettings` of the member at `address` again, and starts it. So a provisioning tool
    /// can repeat `init` after a new installation. The data and the CA stay as they are.
    ///
    /// - Returns: False if this is no such member. Nothing was changed then.
    func regainSettings(at address: MemberAddress, with given: CertificateAuthority.Pair?)
        async throws -> Bool
    {
        let lost = LostSettings(configuration)
        // What was meant for the programs of this machine must not open the node to the network.
        guard try lost.isFormerMember(), try !home.isRunning(in: directory),
            configuration.http.anonymous == nil || stated["http.anonymous"] != nil,
            configuration.http.certificate == nil,
            let own, own.hasAddresses(of: Server(id: own.id, at: address))
        else { return false }
        var values: [String: String] = try lost.missingValues().merging(stated) { $1 }
        values["cluster.managed"] = "true"
        values["dataDir"] = directory
        let edit = ConfigurationEdit(lines, setting: values)
        var draft = ConfigurationDraft()
        draft.read(PropertiesFile(lines: edit.lines), named: home.file)
        guard draft.configuration.lackOfData == nil else { return false }
        let regained: Configuration = try draft.finished()
        if let known = try MarkerFiles(regained.folders, on: files.disk).clusterName(),
            regained.gateway.clusterID != known
        {
            throw SetUpError("the data have the name \(known); leave --name out")
        }
        let authority: [UInt8] = try files.authority.pair().certificate
        guard given?.certificate ?? authority == authority else { return false }
        let installation = Installation(home, dataDirectory: directory)
        try await home.stop(in: directory) {
            try home.asOwner(of: home.folder) {
                try installation.publish(home.publicCertificate, authority)
                try installation.publish(home.file, edit.content)
            }
        }
        printAndFlush(
            """
            This node is member \(own.id) again, with its data and its CA. If you had changed other settings, add them \
            to \(home.file).
            """)
        try await home.start(regained)
        return true
    }
}
