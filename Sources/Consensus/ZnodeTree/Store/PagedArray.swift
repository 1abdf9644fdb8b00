/// An array that is stored in pages of 14 KiB. Each page is copied separately (copy-on-write).
///
/// Copying the array only increases a reference count. After that, a write copies only the page
/// that it changes. Appending never moves elements.
///
/// 14 KiB is the largest size of the allocator's small blocks. A page has as many elements as fit
/// into this size. This number is not rounded down to a power of two, because the allocator could
/// then round the page's size up, and waste the difference.
struct PagedArray<Element: BitwiseCopyable & Sendable>: Sendable {
    private var pages: [Page] = []
    private(set) var count = 0
    private var copiedPageCount: Int = 0

    private static var pageSize: Int { (14 << 10) / MemoryLayout<Element>.stride }

    private static func location(of index: Int) -> (page: Int, element: Int) {
        let (page, element) = UInt(bitPattern: index).quotientAndRemainder(
            dividingBy: UInt(bitPattern: pageSize))
        return (Int(bitPattern: page), Int(bitPattern: element))
    }

    mutating func append(_ element: Element) {
        if count == pages.count * Self.pageSize {
            pages.append(Page(capacity: Self.pageSize))
        }
        count += 1
        self[count - 1] = element
    }

    /// Valid until the array is changed or freed.
    @inline(__always) func address(of index: Int) -> UnsafePointer<Element> {
        assert(index < count)
        let (page, element) = Self.location(of: index)
        return UnsafePointer(pages[page].elements + element)
    }

    subscript(index: Int) -> Element {
        // With `_read`, the read of one field would copy the whole element.
        unsafeAddress { address(of: index) }
        _modify {
            assert(index < count)
            let (page, element) = Self.location(of: index)
            if !isKnownUniquelyReferenced(&pages[page].owner) {
                pages[page] = Page(copying: pages[page], capacity: Self.pageSize)
                copiedPageCount &+= 1
            }
            yield &pages[page].elements[element]
        }
    }

    var allocatedBytes: Int {
        pages.count * (Self.pageSize * MemoryLayout<Element>.stride + 64)
    }

    /// See `ZnodeStore.everAllocatedBytes`.
    var everAllocatedBytes: Int { (pages.count + copiedPageCount) * ((14 << 10) + 64) }

    /// Sendable because it is only written while a single array refers to it.
    private struct Page: @unchecked Sendable {
        /// The same address as in `owner`, so that a read does not wait for that object's memory.
        let elements: UnsafeMutablePointer<Element>
        var owner: PageOwner

        init(capacity: Int) {
            owner = PageOwner(capacity: capacity)
            elements = owner.elements
            UnsafeMutableRawPointer(elements).initializeMemory(
                as: UInt8.self, repeating: 0, count: capacity * MemoryLayout<Element>.stride)
        }

        init(copying other: Page, capacity: Int) {
            owner = PageOwner(capacity: capacity)
            elements = owner.elements
            withExtendedLifetime(other.owner) {
                elements.initialize(from: other.elements, count: capacity)
            }
        }
    }

    /// Frees a page when no array refers to it any more.
    private final class PageOwner {
        let elements: UnsafeMutablePointer<Element>

        init(capacity: Int) {
            elements = .allocate(capacity: capacity)
        }

        deinit {
            elements.deallocate()
        }
    }
}

/// A set of small numbers, one bit each.
struct NumberSet: Sendable {
    private var words = PagedArray<UInt64>()
    private(set) var count = 0

    mutating func insert(_ number: UInt32) {
        let word = Int(number >> 6)
        while words.count <= word { words.append(0) }
        let bit: UInt64 = 1 << UInt64(number & 63)
        if words[word] & bit == 0 {
            words[word] |= bit
            count += 1
        }
    }

    mutating func remove(_ number: UInt32) {
        let word = Int(number >> 6)
        let bit: UInt64 = 1 << UInt64(number & 63)
        guard word < words.count, words[word] & bit != 0 else { return }
        words[word] &= ~bit
        count -= 1
    }

    func contains(_ number: UInt32) -> Bool {
        Int(number >> 6) < words.count && words[Int(number >> 6)] & 1 << UInt64(number & 63) != 0
    }

    /// Calls `body` with the members in ascending order until it returns false.
    func forEach(_ body: (UInt32) -> Bool) {
        guard count > 0 else { return }
        for word in 0..<words.count {
            var bits = words[word]
            while bits != 0 {
                guard body(UInt32(word) << 6 | UInt32(bits.trailingZeroBitCount)) else { return }
                bits &= bits - 1
            }
        }
    }
}
