// Nettle's hash functions and Base64. libmicrohttpd needs the library too, by way of GnuTLS.
#ifndef AVIARY_CNETTLE_SHIM_H
#define AVIARY_CNETTLE_SHIM_H

#include <nettle/base64.h>
#include <nettle/hmac.h>
#include <nettle/md5.h>
#include <nettle/memops.h>
#include <nettle/sha1.h>
#include <nettle/sha2.h>
#include <nettle/version.h>

#endif
