"""JWTs of trusted issuers."""
