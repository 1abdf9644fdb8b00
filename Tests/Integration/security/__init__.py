"""TLS, access, budgets and the audit log: the promises of docs/internals/security.md."""
