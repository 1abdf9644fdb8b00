extension RandomAccessCollection where Index == Int {
    /// Finds the first element for which a condition is true. The condition must also be true for
    /// all elements after this one.
    ///
    /// - Parameter isBehind: The condition.
    /// - Returns: The index of the element; `endIndex` if there is no such element.
    @inlinable
    package func partitionIndex(where isBehind: (Element) -> Bool) -> Int {
        var low = startIndex
        var high = endIndex
        while low < high {
            let middle = (low + high) / 2
            if isBehind(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
