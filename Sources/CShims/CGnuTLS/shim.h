// GnuTLS, the TLS library that libmicrohttpd uses too.
#ifndef AVIARY_CGNUTLS_SHIM_H
#define AVIARY_CGNUTLS_SHIM_H

#include <gnutls/gnutls.h>
#include <gnutls/abstract.h>
#include <gnutls/pkcs12.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>

// Frees memory that the library has allocated. Swift refuses to use the variable `gnutls_free`.
static inline void CGnuTLSFree(void *memory) { gnutls_free(memory); }

// The value that selects the curve P-256 in `gnutls_x509_privkey_generate`.
static inline unsigned int CGnuTLSCurveP256(void) {
    return GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1);
}

#endif
