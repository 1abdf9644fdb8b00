import Access
import DataTools
import Jute
import Settings
import Storage
import Zab

/// `aviary restore` beside a declared node, which keeps running.
///
/// - Source: docs/internals/trust.md, "Declared members".
struct DeclaredRestore {
    let declaration: DeclaredSettings
    /// Nil for the node's data, or else its newest backup.
    let source: String?
    var sourceLogs: String?

    func run(isDryRun: Bool, confirm: () throws -> Void) async throws {
        let present = try ExistingNode(declaration)
        try await waitForOthers()
        let isInterrupted = try present.journal.pending()?.command == .restore
        var own = declaration.bootstrapStatus(.waiting)
        if case .bootstrapStatus(let told) = try await declaration.fetchStatus(
            at: InstalledService.url(of: declaration.configuration))
        {
            own = told
        }
        if isInterrupted { own.state = .waiting }
        let state = isInterrupted || own.state == .serving ? nil : try chosenState(present)
        own.zxid = state?.restoration.zxid ?? .zero
        let survey = try await check(own, hasNamedSource: source != nil || isInterrupted)
        guard state != nil || isInterrupted else {
            throw SetUpError(
                "no declared node has data or a backup. Copy a backup to this node, and name it")
        }
        let others = "join by themselves, and set their data aside."
        let authority =
            try declaration.files.authority.has("ca.key")
            ? "stays the same."
            : "the one in cluster.ca. If that secret has changed, clients need the new ca.pem."
        let lines = try state?.preview(
            declaration.configuration, others: others, authority: authority)
        printAndFlush(lines?.joined(separator: "\n") ?? "An interrupted restore is finished first.")
        if !isInterrupted { survey.doubts.forEach(warn) }
        if isDryRun { return }
        try confirm()
        let lock = try await suspendNode(present)
        defer { withExtendedLifetime(lock) {} }
        _ = try await check(own, hasNamedSource: source != nil || isInterrupted)
        let place = try state.map { try install($0, present) } ?? present.journal.finish()
        if let place { printAndFlush("The earlier data of this node are now in \(place).") }
        printAndFlush(
            "Restored. This node starts now, and the others join it. `aviary status` shows them.")
    }

    /// Pods with new volumes need some time to start, and one of them may have the newest backup.
    private func waitForOthers() async throws {
        let end = ContinuousClock.now + .seconds(60)
        var hasSaid = false
        while try await declaration.survey(own: declaration.bootstrapStatus(.waiting)).isUndecided,
            .now < end
        {
            if !exchange(&hasSaid, with: true) {
                printAndFlush("Waiting up to a minute for nodes that do not answer.")
            }
            try await Task.sleep(for: .seconds(1))
        }
    }

    private func check(_ own: BootstrapStatus, hasNamedSource: Bool) async throws -> BootstrapSurvey
    {
        let survey = try await declaration.survey(own: own)
        if let objection = survey.objectionToRestore(hasNamedSource: hasNamedSource) {
            throw SetUpError("nothing was changed, because \(objection)")
        }
        return survey
    }

    /// Nil if this node has nothing to restore.
    private func chosenState(_ present: ExistingNode) throws -> RestoredState? {
        if let source { return try RestoredState(from: source, logs: sourceLogs, for: present) }
        if try present.data() != nil {
            let own = try RestoredState(from: nil, for: present, mayBeInUse: true)
            if own.restoration.zxid > .zero { return own }
        }
        // Declared nodes with backups found no empty ensemble, so the newest backup is the right one.
        let folder = declaration.configuration.backup.directory ?? ""
        return try BackupFolder(folder, on: PosixDisk()).list().first.map {
            try RestoredState(from: folder + "/" + SnapshotName($0).fileName, for: present)
        }
    }

    /// Takes the lock that makes the node close its data, and waits until the node has done so.
    private func suspendNode(_ present: ExistingNode) async throws -> any DiskLock {
        var held: (any DiskLock)?
        for _ in 0..<600 {
            do {
                held =
                    try held
                    ?? present.home.asOwner(of: present.directory) { try present.journal.lock() }
            } catch is SetUpError {
                // The node holds the lock for a moment whenever it examines it.
            }
            if let held, try !present.home.isRunning(in: present.directory) { return held }
            try await Task.sleep(for: .milliseconds(100))
        }
        throw SetUpError(
            "nothing was changed, because the node or another command still uses the data")
    }

    private func install(_ shown: RestoredState, _ present: ExistingNode) throws -> String? {
        guard let state = try chosenState(present), state.restoration.zxid == shown.restoration.zxid
        else {
            throw SetUpError(
                "nothing was changed, because the source has changed since the preview")
        }
        var members = try Membership(alone: declaration.ownServer())
        members.version = state.restoration.base
        var content = try declaration.content(among: members)
        state.add(to: &content, replacingSecret: false)
        return try present.home.asOwner(of: present.directory) {
            try declaration.install(content, for: SetUpRecord(command: .restore))
        }
    }
}
