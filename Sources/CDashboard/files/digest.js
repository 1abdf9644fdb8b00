// The identity of a password in an ACL.

/** @param {number} word @param {number} bits */
const rotate = (word, bits) => word << bits | word >>> 32 - bits

/**
 * SHA-1. Browsers do not offer `crypto.subtle` to a page that another machine serves without TLS.
 * @param {Uint8Array} message
 */
function sha1(message) {
  const padded = new Uint8Array(64 * Math.ceil((message.length + 9) / 64))
  padded.set(message)
  padded[message.length] = 0x80
  const blocks = new DataView(padded.buffer)
  blocks.setBigUint64(padded.length - 8, BigInt(8 * message.length))
  let hash = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0]
  for (let start = 0; start < padded.length; start += 64) {
    const words = new Int32Array(80)
    let [a, b, c, d, e] = hash
    for (let n = 0; n < 80; n++) {
      words[n] = n < 16 ? blocks.getInt32(start + 4 * n) : rotate(words[n - 3] ^ words[n - 8] ^ words[n - 14] ^ words[n - 16], 1)
      const mixed = n < 20 ? (b & c | ~b & d) + 0x5a827999
        : n < 40 ? (b ^ c ^ d) + 0x6ed9eba1
        : n < 60 ? (b & c | b & d | c & d) + 0x8f1bbcdc
        : (b ^ c ^ d) + 0xca62c1d6
      ;[a, b, c, d, e] = [rotate(a, 5) + mixed + e + words[n] | 0, a, rotate(b, 30), c, d]
    }
    hash = [a, b, c, d, e].map((word, n) => hash[n] + word | 0)
  }
  return hash.flatMap(word => [24, 16, 8, 0].map(shift => word >>> shift & 0xff))
}

/**
 * Turns `user:password` into `user:hash`, as ZooKeeper does.
 * @param {string} pair
 */
export const digestOf = pair => `${pair.split(':')[0]}:${btoa(String.fromCharCode(...sha1(new TextEncoder().encode(pair))))}`

/** @param {string} identity */
export const isDigest = identity => /^[^:]*:[A-Za-z0-9+/]{27}=$/.test(identity)
