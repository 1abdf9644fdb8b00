import AviaryKit

extension EnvironmentVariables {
    /// Refuses the variables with which a writer of the subtree could run code on this machine. Leaving
    /// them out would give a program only a part of its configuration.
    func requireHarmless(except allowed: [String], isForShell: Bool = false) throws(AviaryError) {
        let names = all.keys.filter {
            (Self.isDangerous($0.uppercased()) || isForShell && Self.ofShells.contains($0[...]))
                && !allowed.contains($0)
        }.sorted()
        if names.isEmpty { return }
        let options = names.prefix(8).map { "--allow \($0)" }.joined(separator: " ")
        throw AviaryError(
            .conflict,
            "\(shortList(names)) can control shells or programs. If you trust the writers of this subtree, add \(options). Or give all names a --prefix, such as APP_"
        )
    }

    /// A shell evaluates what is assigned to these, or refuses or ignores the assignment.
    private static let ofShells: Set<Substring> = Set(
        """
        RANDOM SRANDOM OPTIND OPTERR SECONDS LINENO HISTCMD BASHPID EPOCHSECONDS EPOCHREALTIME MAILCHECK MAILPATH TMOUT \
        FUNCNEST FUNCNAME SHLVL UID EUID PPID GROUPS DIRSTACK PIPESTATUS PS0 PS1 PS2 PS3 HISTFILE HISTSIZE HISTFILESIZE \
        GLOBIGNORE EXECIGNORE POSIXLY_CORRECT PWD OLDPWD
        """.split(separator: " "))

    private static func isDangerous(_ name: String) -> Bool {
        let beginnings = [
            "LD_", "DYLD_", "BASH_", "PYTHON", "PERL5", "LUA_", "GIT_CONFIG", "GIT_SSH",
            "NPM_CONFIG_", "OPENSSL_", "CORECLR_", "GEM_", "AVIARY_",
        ]
        let names = """
            PATH HOME SHELL ENV IFS PS4 CDPATH SHELLOPTS BASHOPTS PROMPT_COMMAND ZDOTDIR TMPDIR EDITOR \
            VISUAL PAGER BROWSER XDG_CONFIG_HOME GCONV_PATH GLIBC_TUNABLES LOCPATH NLSPATH HOSTALIASES \
            NODE_OPTIONS NODE_PATH NODE_EXTRA_CA_CERTS CLASSPATH JAVA_HOME JAVA_OPTS JAVA_TOOL_OPTIONS \
            JDK_JAVA_OPTIONS _JAVA_OPTIONS PERLLIB RUBYLIB RUBYOPT PHPRC PHP_INI_SCAN_DIR ERL_FLAGS \
            DOTNET_STARTUP_HOOKS GIT_EXEC_PATH GIT_ASKPASS SSH_ASKPASS SSL_CERT_FILE SSL_CERT_DIR
            """
        return beginnings.contains(where: name.hasPrefix)
            || names.utf8.split(separator: 0x20).contains { $0.elementsEqual(name.utf8) }
    }
}
