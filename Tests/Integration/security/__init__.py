"""TLS, access, budgets and the audit log: the promises of docs/security.md."""
