/// A weak reference for one thread. Its target must call `detach` in its `deinit`.
///
/// A single `weak` reference would make every retain and release of the target several times slower.
package final class WeakLink<Target: AnyObject> {
    package private(set) unowned var target: Target?

    package init() {}

    package func attach(_ target: Target) { self.target = target }
    package func detach() { target = nil }
}
