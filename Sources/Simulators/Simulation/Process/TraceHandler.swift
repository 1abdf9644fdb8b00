import Logging

/// Puts a node's messages into the trace. They also show what its other threads have done.
struct TraceHandler: LogHandler, @unchecked Sendable {
    let receive: (String) -> Void
    var logLevel = Logger.Level.info
    var metadata: Logger.Metadata = [:]

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { receive(event.message.description) }
}
