package import APITypes

package func slice(_ text: String) -> ArraySlice<UInt8> { Array(text.utf8)[...] }

/// The code of the problem that `body` throws; nil when it throws none.
package func problem<Value>(_ body: () throws -> Value) -> ProblemCode? {
    do {
        _ = try body()
        return nil
    } catch let problem as Problem {
        return problem.code
    } catch {
        return .internalError
    }
}
