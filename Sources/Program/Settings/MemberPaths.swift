/// Where a managed member keeps its certificates, below `dataDir`.
package enum MemberPaths {
    /// The member's certificate and key.
    package static let certificate: String = "/member.pem"
    /// The folder of the ensemble's CA.
    package static let authority: String = "/ca"
}
