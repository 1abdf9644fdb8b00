// libdeflate: gzip, and checksums that use the processor's instructions for them.
#ifndef AVIARY_CDEFLATE_SHIM_H
#define AVIARY_CDEFLATE_SHIM_H

#include <libdeflate.h>

// The version that this was compiled with.
static inline const char *CDeflateVersion(void) { return LIBDEFLATE_VERSION_STRING; }

// libdeflate has no CRC-32C. This uses the processor's instruction for it. Returns false, and does
// nothing, on a processor without this instruction.
#if defined(__x86_64__)
__attribute__((target("sse4.2"), noinline)) static void
CDeflateCRC32CSteps(uint32_t *crc, const unsigned char *bytes, size_t count) {
    unsigned long long value = *crc, word;
    for (; count >= 8; bytes += 8, count -= 8) {
        __builtin_memcpy(&word, bytes, 8);
        value = __builtin_ia32_crc32di(value, word);
    }
    for (; count > 0; bytes++, count--) value = __builtin_ia32_crc32qi((uint32_t)value, *bytes);
    *crc = (uint32_t)value;
}

static inline _Bool CDeflateCRC32C(uint32_t *crc, const void *bytes, size_t count) {
    if (!__builtin_cpu_supports("sse4.2")) return 0;
    CDeflateCRC32CSteps(crc, bytes, count);
    return 1;
}
#else
static inline _Bool CDeflateCRC32C(uint32_t *crc, const void *bytes, size_t count) { return 0; }
#endif

#endif
