// Just enough of a TLS 1.3 client (RFC 8446) to cost a node a full handshake. It is not secure.
//
// A real fleet computes on thousands of machines. Here, each client's public key is the base point of
// X25519. The shared secret is then the node's public key, so only the node does curve arithmetic.
#pragma once
#include <nettle/sha2.h>
#include <stdbool.h>
#include <stdint.h>

enum { TLS_CHANGE_CIPHER = 20, TLS_ALERT = 21, TLS_HANDSHAKE = 22, TLS_DATA = 23 };
// A record's header, and the type and the tag after its encrypted content.
enum { TLS_HEADER = 5, TLS_TRAILER = 17 };

typedef struct {
    uint8_t secret[32], key[32], iv[32];
    uint64_t records;
} TrafficKeys;

typedef struct {
    int socket;
    bool hasKeys, owesCertificate, isReady;
    uint8_t secret[32];
    struct sha256_ctx transcript;
    TrafficKeys received, sent;
} TLS;

// Returns false while the socket is not connected.
bool tlsSendHello(TLS *tls);
// Takes a record until `isReady` is true. Returns false if the handshake has failed.
bool tlsShakeHands(TLS *tls, uint8_t *record, int length);
// Decrypts a record in place, and returns its type.
int tlsDecrypt(TLS *tls, uint8_t *record, int length);
void tlsSend(TLS *tls, int type, const void *content, int size);
