#define ZLIB_CONST
#include <zlib.h>

/// `inflateInit2` is a macro, which Swift cannot call. 16 selects the format gzip.
static inline int CZlibBeginGzip(z_stream *stream) { return inflateInit2(stream, 16 + MAX_WBITS); }
