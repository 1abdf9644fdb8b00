/// The data of FOLLOWERINFO and OBSERVERINFO, the first packets of a learner.
package struct LearnerInfo: Equatable, Sendable {
    /// Nil from very old ZooKeeper servers. The leader assigns a negative id to such a server.
    package var id: PeerID?
    package var protocolVersion: Int32
    /// The version of the learner's configuration; 0 if dynamic reconfiguration is off.
    package var configVersion: Int64
    /// The learner's own line `server.N`. Only an Aviary server that follows changes of the members
    /// sends it. ZooKeeper does not read it.
    package var line: String?
    /// The name of the ensemble whose leader the learner expects; nil if it does not know the name.
    package var ensemble: EnsembleID?
    /// The learner's setting `cluster.id` as UTF-8 text; nil if it has none.
    package var clusterName: [UInt8]?
    /// False for ZooKeeper.
    package var obeysAccessList: Bool = false

    /// ZooKeeper has used this version since 3.4.
    package static let currentProtocolVersion: Int32 = 0x10000

    package init(
        id: PeerID?, protocolVersion: Int32 = LearnerInfo.currentProtocolVersion,
        configVersion: Int64 = 0
    ) {
        self.id = id
        self.protocolVersion = protocolVersion
        self.configVersion = configVersion
    }

    /// Reads the data of every protocol version: 8, 12 or 20 bytes, or null.
    package init(data: [UInt8]?) throws(JuteError) {
        guard let data, data.count >= 8 else {
            self.init(id: nil, protocolVersion: 1, configVersion: 0)
            return
        }
        var reader = JuteReader(data)
        self.init(
            id: try reader.readLong(),
            protocolVersion: reader.remaining >= 4 ? try reader.readInt() : 1,
            configVersion: reader.remaining >= 8 ? try reader.readLong() : 0)
        guard reader.remaining > 0 else { return }
        let text = try reader.readString()
        line = text.isEmpty ? nil : text
        if reader.skip(prefix: Notification.ensembleMark) {
            ensemble = EnsembleID(bitPattern: try reader.readLong())
        }
        if reader.skip(prefix: Notification.clusterMark) { clusterName = try reader.readBuffer() }
        obeysAccessList = reader.skip(prefix: AccessMark.bytes)
    }

    package var data: [UInt8] {
        var writer = JuteWriter(reserving: 20)
        writer.write(long: id ?? -1)
        writer.write(int: protocolVersion)
        writer.write(long: configVersion)
        guard line != nil || ensemble != nil || clusterName != nil || obeysAccessList else {
            return writer.bytes
        }
        // An empty line stands for none.
        writer.write(string: line ?? "")
        if let ensemble {
            writer.write(raw: Notification.ensembleMark)
            writer.write(long: Int64(bitPattern: ensemble))
        }
        if let clusterName {
            writer.write(raw: Notification.clusterMark)
            writer.write(buffer: clusterName)
        }
        if obeysAccessList { writer.write(raw: AccessMark.bytes) }
        return writer.bytes
    }
}

/// A write that a learner forwards to the leader: the data of a REQUEST packet.
package struct ForwardedRequest: Equatable, Sendable {
    package var session: SessionID
    package var cxid: Int32
    package var code: OperationCode
    /// The body of the client's request, unchanged.
    package var body: [UInt8]

    package init(session: SessionID, cxid: Int32, code: OperationCode, body: [UInt8]) {
        self.session = session
        self.cxid = cxid
        self.code = code
        self.body = body
    }

    package init(data: [UInt8]?) throws(JuteError) {
        guard let data else { throw .unexpectedNull }
        var reader = JuteReader(data)
        session = try reader.readSessionID()
        cxid = try reader.readInt()
        code = OperationCode(rawValue: try reader.readInt())
        body = reader.remainingBytes()
    }

    package var data: [UInt8] {
        var writer = JuteWriter(reserving: 16 + body.count)
        writer.write(session: session)
        writer.write(int: cxid)
        writer.write(int: code.rawValue)
        writer.write(raw: body)
        return writer.bytes
    }
}

/// A session that a client has used recently. PING replies and REVALIDATE requests contain this
/// record.
package struct SessionTouch: Equatable, Sendable {
    package var session: SessionID
    package var timeoutMs: Int32

    package init(session: SessionID, timeoutMs: Int32) {
        self.session = session
        self.timeoutMs = timeoutMs
    }

    package init(from reader: inout JuteReader) throws(JuteError) {
        session = try reader.readSessionID()
        timeoutMs = try reader.readInt()
    }

    /// Reads the data of a PING reply; null counts as empty.
    package static func decodeList(data: [UInt8]?) throws(JuteError) -> [SessionTouch] {
        var reader = JuteReader(data ?? [])
        var touches: [SessionTouch] = []
        while reader.remaining > 0 {
            touches.append(try SessionTouch(from: &reader))
        }
        return touches
    }

    package static func encodeList(_ touches: [SessionTouch]) -> [UInt8] {
        var writer = JuteWriter(reserving: touches.count * 12)
        for touch in touches {
            writer.write(session: touch.session)
            writer.write(int: touch.timeoutMs)
        }
        return writer.bytes
    }
}
