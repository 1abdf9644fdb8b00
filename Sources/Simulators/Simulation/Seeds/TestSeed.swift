import Glibc

/// The seed of the unit tests that `make test-fresh` repeats: `AVIARY_SEED`, or 1.
package let testSeed: UInt64 = getenv("AVIARY_SEED").flatMap { UInt64(String(cString: $0)) } ?? 1
