"""Says where the instructions of a request go."""

import re
import subprocess
from collections import Counter
from collections.abc import Iterator

from .callgrind import HELPER_NAMES, Counts

# The first pattern that matches "object:demangled name" gets a function's own instructions.
CAUSES = {
    "memset": r":_*memset",
    "memcpy": r":_*mem(cpy|move)",
    "libmicrohttpd": r"^libmicrohttpd",
    "TLS, hashes": r"^lib(gnutls|nettle|hogweed|gmp)",
    "allocator": r"^libjemalloc|swift_(slow(Alloc|Dealloc)|(alloc|dealloc)(Object|Class|Box))",
    "retain, release": r"swift_\w*([rR]etain|[rR]elease|isUniquely|weak|unowned)|RefCounts",
    "exclusivity checks": r"swift_(begin|end)Access|AccessSet|SwiftTLSContext",
    "copies of structs and enums": r"outlined |value witness|swift_cvw|swift_array|__swift_memcpy"
    r"|[eE]num(FN|Simple|Generic|Tag|Case)|(Retain|Destroy|InitWithCopy)\w*\(|handleRefCounts",
    "generic metadata, casts": r"[mM]etadata|[wW]itness ?[tT]able|swift_get|swift_conforms"
    r"|[cC]ast|MangledName|swift::|_swift_",
    "hashing, Dictionary, Set": r"Hasher|[hH]ashValue|Dictionary|_NativeSet|_HashTable",
    "C library, checksums": r"^(lib|ld-)",
    "Dispatch": r"[:_]dispatch_|:Dispatch\.",
    "SwiftNIO": r":(\(extension in \w+\):)?C?NIO",
    "String": r":(\(extension in Swift\):)?Swift\.(_?String|_SmallString|Substring|Character"
    r"|Unicode|_string|_allASCII|validateUTF8|DefaultString)",
    "Array": r":(\(extension in Swift\):)?Swift\._?(Contiguous)?(Array|Slice)",
    "rest of Swift's library": r":(\(extension in Swift\):)?Swift\.|:swift_",
    "Aviary's own functions": r"",
}
PREFIXES = re.compile(r"^(merged |static |(generic|function signature) specialization <.*?> of )+")


def profile(counts: Counts) -> Iterator[str]:
    """The lines of a report about one request."""
    functions = sorted({name for _, name in counts})
    symbols = "\n".join(name.partition(":")[2] for name in functions)
    plain = subprocess.check_output(["swift", "demangle", "--compact"], input=symbols, text=True)
    readable = {
        name: f"{name.partition(':')[0]}:{PREFIXES.sub('', text)}"
        for name, text in zip(functions, plain.splitlines(), strict=True)
    }
    causes: Counter[str] = Counter()
    for name in functions:
        cause = next(c for c, pattern in CAUSES.items() if re.search(pattern, readable[name]))
        causes[cause] += round(1000 * counts["Ir", name])
    yield "# Instructions by cause"
    yield from (f"{n / 1000:9.0f}  {cause}" for cause, n in causes.most_common())
    yield "\n# System calls"
    for name in functions:
        if counts["sysCount", name] >= 0.01:
            yield f"{counts['sysCount', name]:9.2f}  {readable[name]}"
    for helper in HELPER_NAMES:
        yield f"\n# Instructions in {helper}, by caller"
        for name in sorted(functions, key=lambda name: -counts[helper, name])[:25]:
            yield f"{counts[helper, name]:9.0f}  {readable[name][:200]}"
    yield "\n# Functions: instructions with all that they call, own instructions, calls"
    for name in sorted(functions, key=lambda name: -counts["Ir+", name]):
        whole, own, calls = (counts[kind, name] for kind in ("Ir+", "Ir", "calls"))
        if whole >= 20 and not name.startswith("turns.so"):
            yield f"{whole:9.0f} {own:7.0f} {calls:7.2f}  {readable[name][:200]}"
