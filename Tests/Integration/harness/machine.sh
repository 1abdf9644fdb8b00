#!/bin/sh
# The first process of a Machine (machine.py). It runs in new namespaces.
#
#   machine.sh EMPTY-FOLDER SHARED-FOLDER COMMAND…
set -eu
scratch=$1 shared=$2
shift 2

# The root is that of the real machine, but all changes go to memory.
mount -t tmpfs tmpfs "$scratch"
cd "$scratch"
mkdir upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
cd root

# The settings of the kernel and the devices belong to the real machine.
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for device in full null random tty urandom zero; do cp -a "/dev/$device" dev; done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
mkdir -p shared real
mount --bind -o ro "$shared" shared

pivot_root . real
cd /
umount --lazy /real

# Hide the services and the package sources of the real machine.
units=/lib/systemd/system
mount -t tmpfs tmpfs /tmp
cp $units/systemd-journald.service $units/systemd-journald.socket /tmp
for folder in $units /lib/systemd/system-generators /etc/systemd/system /run /var/log \
    /var/lib/apt/lists /etc/apt/sources.list.d /etc/apt/apt.conf.d; do
    mkdir -p "$folder"
    mount -t tmpfs -o mode=755 tmpfs "$folder"
done
mv /tmp/systemd-journald.* $units
printf '[Unit]\nWants=systemd-journald.service\n' >$units/sysinit.target
printf '[Unit]\nWants=sysinit.target\n' >$units/multi-user.target
rm -f /etc/apt/sources.list /etc/dpkg/dpkg.cfg.d/* /usr/sbin/policy-rc.d
# Updating the index of all man pages would take long.
rm -f /var/lib/man-db/auto-update

# The real machine may have Aviary installed.
dpkg --purge aviary >/dev/null 2>&1
userdel aviary 2>/dev/null || true
rm -rf /etc/aviary /var/lib/aviary /usr/local/bin/aviary

ip link set lo up
touch /run/test-machine
exec setpriv --bounding-set -sys_boot,-sys_module,-sys_rawio,-sys_time "$@"
