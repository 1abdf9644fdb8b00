internal import CProcess
internal import Glibc

/// Tells a connection when its client disconnects, or when its full socket is writable again.
///
/// May be used only on the loop's thread.
final class HangupPoller {
    /// An epoll descriptor. It is readable when `dispatchEvents` has something to report. Negative
    /// if the system could not create it.
    let descriptor = aviary_watch_descriptor()
    /// The watched connections. The index is the descriptor of the connection's socket.
    private var watched: [Connection?] = []

    deinit {
        close(descriptor)
    }

    /// Starts to watch a connection. If its client has already disconnected, `dispatchEvents`
    /// reports this too.
    ///
    /// - Returns: False if the system cannot watch the socket.
    func add(_ connection: Connection) -> Bool {
        let socket = Int(connection.socket)
        while watched.count <= socket { watched.append(nil) }
        watched[socket] = connection
        return aviary_watch(descriptor, connection.socket) == 0
    }

    /// Stops watching a connection whose socket stays open.
    func remove(_ connection: Connection) {
        watched[Int(connection.socket)] = nil
        aviary_unwatch(descriptor, connection.socket)
    }

    /// Releases a connection whose socket is about to be closed. Does nothing if the connection is
    /// not watched. The system itself stops watching a closed socket.
    func forget(_ connection: Connection) {
        let socket = Int(connection.socket)
        if watched.indices.contains(socket), watched[socket] === connection {
            watched[socket] = nil
        }
    }

    /// Sets whether `dispatchEvents` calls `Connection.continueSending` when the socket can send again.
    func awaitWritable(_ connection: Connection, _ isWanted: Bool) {
        guard connection.isWatched, isWanted || connection.outside.awaitsWritable else { return }
        connection.outside.awaitsWritable = isWanted
        aviary_await_room(descriptor, connection.socket, isWanted)
    }

    /// Makes `dispatchEvents` also look at the bytes that arrive.
    func awaitBytes(_ connection: Connection) {
        aviary_await_bytes(descriptor, connection.socket)
    }

    func ignoreBytes(_ connection: Connection) {
        aviary_await_room(descriptor, connection.socket, false)
    }

    /// Tells the connections what has happened to their sockets. The system reports only once that
    /// a client has closed its sending side, or that a connection is broken.
    func dispatchEvents() {
        var found = [aviary_peer_event](repeating: aviary_peer_event(), count: 64)
        var count: Int32
        repeat {
            count = aviary_peer_events(descriptor, &found)
            for event in found.prefix(max(0, Int(count))) {
                guard let connection = watched[Int(event.socket)] else { continue }
                connection.resumeHandshake()
                if event.hasRoom, connection.isOutside { connection.continueSending() }
                // `continueSending` may have closed the connection.
                guard watched[Int(event.socket)] === connection else { continue }
                if event.isHangUp || connection.isSuspended && connection.hasClientClosed {
                    connection.hungUp(isBroken: event.isBroken)
                }
            }
        } while count == 64
    }
}
