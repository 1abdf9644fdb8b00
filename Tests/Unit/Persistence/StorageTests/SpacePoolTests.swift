import Testing

@testable import Storage

@Suite struct SpacePoolTests {
    private static let mountinfo = """
        47 28 0:41 / /mnt/top rw,relatime - btrfs /dev/loop0 rw,subvolid=5,subvol=/
        48 28 0:41 /v /mnt/sub rw,relatime shared:7 master:2 - btrfs /dev/loop0 rw,subvol=/v
        4 28 0:44 / /mnt/other rw,relatime - btrfs /dev/loop1 rw,subvolid=5,subvol=/
        28 1 254:0 / / rw,relatime - ext4 /dev/vda rw
        29 28 254:0 /srv/a\\040-\\040b /var/backups rw,relatime - ext4 /dev/vda rw
        60 28 0:50 / /tank rw shared:9 - zfs tank rw,xattr
        61 60 0:51 / /tank/backups rw shared:10 - zfs tank/aviary/backups rw,xattr
        62 28 0:52 / /tank2 rw - zfs tank2/backups rw,xattr
        70 28 0:60 / /run rw - tmpfs tmpfs rw
        71 28 0:61 / /tmp rw - tmpfs tmpfs rw
        80 28 0:70 / /cut rw -
        """

    private func pool(ofMount mount: Int) -> SpacePool? {
        SpacePool(
            fdinfo: "pos:\t0\nflags:\t02100000\nmnt_id:\t\(mount)\n", mountinfo: Self.mountinfo)
    }

    @Test(arguments: [
        (47, 48, true), (47, 4, false), (28, 29, true), (28, 47, false), (60, 61, true),
        (61, 62, false), (70, 71, false),
    ])
    func `subvolumes, bind mounts and datasets share their free space`(
        one: Int, other: Int, isShared: Bool
    ) throws {
        #expect(try (#require(pool(ofMount: one)) == #require(pool(ofMount: other))) == isShared)
    }

    @Test func `a mount that is not listed has no known pool`() {
        #expect(pool(ofMount: 2) == nil)
        #expect(pool(ofMount: 80) == nil)
        #expect(SpacePool(fdinfo: "", mountinfo: Self.mountinfo) == nil)
    }

    @Test func `real folders have the pools of their mounts`() {
        #expect(SpacePool(of: "/proc") == SpacePool(of: "/proc/self"))
        #expect(SpacePool(of: "/proc") != SpacePool(of: "/"))
        #expect(SpacePool(of: "/proc/no such folder") == nil)
    }
}
