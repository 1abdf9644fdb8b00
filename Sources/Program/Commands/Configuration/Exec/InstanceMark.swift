import JSON

/// What one instance of `exec --probation` tells the others, and the operator. It names values by a zxid.
/// A hash would let the readers of the lock guess a password.
struct InstanceMark: Equatable, Sendable {
    /// The last values with which the program has lasted.
    var lasted: String?
    /// The newest values, while the program runs without them.
    var refused: String?
    var reason: String?

    /// `instance` tells the writer from others with its host name and process id.
    func text(service: String, instance: String) -> [UInt8] {
        JSONWriter.object { json in
            json.member("refused", ifPresent: refused)
            json.member("reason", ifPresent: reason)
            json.member("lasted", ifPresent: lasted)
            json.member("service", service)
            json.member("instance", instance)
        }
    }
}

extension InstanceMark {
    /// Nil for a mark of 0.6, and for a text that is no mark.
    static func instance(in text: [UInt8]) -> String? {
        (try? JSONParser.parse(text))?["instance"]?.string
    }

    /// The newest zxids in the marks of the other instances of one service. Several services can share a
    /// lock, and values that suit one program may break another.
    init(newestOf texts: [[UInt8]], service: String, except instance: String) {
        // Somebody else's znode in the folder is no mark.
        let marks = texts.compactMap { try? JSONParser.parse($0) }.filter {
            $0["service"]?.string == service && $0["instance"]?.string != instance
        }
        self.init(
            lasted: marks.compactMap { $0["lasted"]?.string }.max(),
            refused: marks.compactMap { $0["refused"]?.string }.max())
    }
}
