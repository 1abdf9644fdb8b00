#include "tls.h"

#include <assert.h>
#include <nettle/gcm.h>
#include <nettle/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

static const uint8_t zeros[32];

static void hmac(const uint8_t *key, const void *text, size_t size, uint8_t *result) {
    struct hmac_sha256_ctx state;
    hmac_sha256_set_key(&state, 32, key);
    hmac_sha256_update(&state, size, text);
    hmac_sha256_digest(&state, 32, result);
}

// HKDF-Expand-Label. The context is the hash of `messages`, or empty.
static void expand(const uint8_t *secret, const char *label, const struct sha256_ctx *messages,
                   int size, uint8_t *result) {
    uint8_t info[96] = {0, size};
    info[2] = sprintf((char *)info + 3, "tls13 %s", label);
    uint8_t *context = info + 3 + info[2];
    if (messages) {
        struct sha256_ctx copy = *messages;
        context[0] = 32;
        sha256_digest(&copy, 32, context + 1);
    }
    uint8_t *counter = context + 1 + context[0];
    *counter = 1;
    hmac(secret, info, counter + 1 - info, result);
}

static void advanceSecret(TLS *tls, const uint8_t *input) {
    struct sha256_ctx nothing;
    uint8_t salt[32];
    sha256_init(&nothing);
    expand(tls->secret, "derived", &nothing, 32, salt);
    hmac(salt, input, 32, tls->secret);
}

static TrafficKeys trafficKeys(const TLS *tls, const char *label) {
    TrafficKeys keys = {0};
    expand(tls->secret, label, &tls->transcript, 32, keys.secret);
    expand(keys.secret, "key", NULL, 16, keys.key);
    expand(keys.secret, "iv", NULL, 12, keys.iv);
    return keys;
}

static void beginRecord(struct gcm_aes128_ctx *cipher, TrafficKeys *keys, const uint8_t *header) {
    uint8_t nonce[12];
    memcpy(nonce, keys->iv, 12);
    for (int i = 0; i < 8; i++) nonce[11 - i] ^= keys->records >> 8 * i;
    keys->records++;
    gcm_aes128_set_key(cipher, keys->key);
    gcm_aes128_set_iv(cipher, 12, nonce);
    gcm_aes128_update(cipher, TLS_HEADER, header);
}

void tlsSend(TLS *tls, int type, const void *content, int size) {
    int length = size + TLS_TRAILER;
    uint8_t record[2048] = {TLS_DATA, 3, 3, length >> 8, length};
    uint8_t *text = record + TLS_HEADER;
    assert(TLS_HEADER + length <= (int)sizeof record);
    memcpy(text, content, size);
    text[size] = type;
    struct gcm_aes128_ctx cipher;
    beginRecord(&cipher, &tls->sent, record);
    gcm_aes128_encrypt(&cipher, size + 1, text, text);
    gcm_aes128_digest(&cipher, 16, text + size + 1);
    // epoll reports a broken connection.
    send(tls->socket, record, TLS_HEADER + length, MSG_NOSIGNAL);
}

int tlsDecrypt(TLS *tls, uint8_t *record, int length) {
    if (length < TLS_TRAILER) return TLS_ALERT;
    uint8_t *text = record + TLS_HEADER;
    struct gcm_aes128_ctx cipher;
    beginRecord(&cipher, &tls->received, record);
    gcm_aes128_decrypt(&cipher, length - TLS_TRAILER + 1, text, text);
    return text[length - TLS_TRAILER];
}

bool tlsSendHello(TLS *tls) {
    uint8_t hello[117] = {
        TLS_HANDSHAKE, 3, 1, 0, 112,
        1, 0, 0, 108, 3, 3,                    // ClientHello, before its 32 random bytes
        [43] = 0, 0, 2, 0x13, 1, 1, 0, 0, 65,  // no session, AES-128-GCM, no compression
        0, 43, 0, 3, 2, 3, 4,                  // supported_versions: 1.3
        0, 10, 0, 4, 0, 2, 0, 29,              // supported_groups: X25519
        0, 13, 0, 4, 0, 2, 4, 3,               // signature_algorithms: ECDSA with P-256
        0, 51, 0, 38, 0, 36, 0, 29, 0, 32, 9,  // key_share: the base point
    };
    for (int i = 0; i < 32; i++) hello[11 + i] = lrand48();
    sha256_init(&tls->transcript);
    sha256_update(&tls->transcript, sizeof hello - TLS_HEADER, hello + TLS_HEADER);
    return send(tls->socket, hello, sizeof hello, MSG_NOSIGNAL) > 0;
}

static bool takeServerHello(TLS *tls, const uint8_t *hello, int size) {
    static const uint8_t keyShare[] = {0, 51, 0, 36, 0, 29, 0, 32};
    const uint8_t *found = memmem(hello, size, keyShare, sizeof keyShare);
    if (!found) return false;
    sha256_update(&tls->transcript, size, hello);
    hmac(zeros, zeros, 32, tls->secret);
    advanceSecret(tls, found + sizeof keyShare);
    tls->sent = trafficKeys(tls, "c hs traffic");
    tls->received = trafficKeys(tls, "s hs traffic");
    tls->hasKeys = true;
    return true;
}

static void finish(TLS *tls) {
    // An empty Certificate, and Finished.
    uint8_t flight[44] = {11, 0, 0, 4, 0, 0, 0, 0, 20, 0, 0, 32};
    int skipped = tls->owesCertificate ? 0 : 8;
    uint8_t hash[32], key[32];
    struct sha256_ctx messages = tls->transcript;
    sha256_update(&messages, 8 - skipped, flight);
    sha256_digest(&messages, 32, hash);
    expand(tls->sent.secret, "finished", NULL, 32, key);
    hmac(key, hash, 32, flight + 12);
    tlsSend(tls, TLS_HANDSHAKE, flight + skipped, sizeof flight - skipped);
    advanceSecret(tls, zeros);
    tls->sent = trafficKeys(tls, "c ap traffic");
    tls->received = trafficKeys(tls, "s ap traffic");
    tls->isReady = true;
}

// GnuTLS sends each message in a record of its own.
bool tlsShakeHands(TLS *tls, uint8_t *record, int length) {
    enum { CERTIFICATE_REQUEST = 13, FINISHED = 20 };
    const uint8_t *message = record + TLS_HEADER;
    if (record[0] == TLS_CHANGE_CIPHER) return true;
    if (!tls->hasKeys) return takeServerHello(tls, message, length);
    if (tlsDecrypt(tls, record, length) != TLS_HANDSHAKE) return false;
    sha256_update(&tls->transcript, length - TLS_TRAILER, message);
    if (message[0] == CERTIFICATE_REQUEST) tls->owesCertificate = true;
    if (message[0] == FINISHED) finish(tls);
    return true;
}
