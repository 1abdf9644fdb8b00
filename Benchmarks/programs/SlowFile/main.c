// A FUSE file system with one file, `disk`, which lives in memory and pauses in each fsync. A loop
// device on that file is a disk whose flushes take a known time.
//
//   SlowFile MOUNT_POINT CONTROL
//
// CONTROL is a file with the pause in microseconds. It is read for each fsync.
#define FUSE_USE_VERSION 31
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

static const off_t diskBytes = (off_t)8 << 30;
static char *disk;
static int control;

static int describe(const char *path, struct stat *stat, struct fuse_file_info *file) {
    int isRoot = strcmp(path, "/") == 0;
    if (!isRoot && strcmp(path, "/disk") != 0) return -ENOENT;
    *stat = (struct stat){
        .st_mode = isRoot ? S_IFDIR | 0700 : S_IFREG | 0600,
        .st_nlink = 1,
        .st_size = isRoot ? 0 : diskBytes,
    };
    return 0;
}

static size_t withinDisk(size_t size, off_t offset) {
    if (offset >= diskBytes) return 0;
    return offset + (off_t)size > diskBytes ? (size_t)(diskBytes - offset) : size;
}

static int readDisk(
    const char *path, char *bytes, size_t size, off_t offset, struct fuse_file_info *file) {
    size = withinDisk(size, offset);
    memcpy(bytes, disk + offset, size);
    return size;
}

static int writeDisk(
    const char *path, const char *bytes, size_t size, off_t offset, struct fuse_file_info *file) {
    size = withinDisk(size, offset);
    memcpy(disk + offset, bytes, size);
    return size;
}

static int flushDisk(const char *path, int isDataOnly, struct fuse_file_info *file) {
    char text[16] = {0};
    if (pread(control, text, sizeof text - 1, 0) < 0) return -errno;
    usleep(atoi(text));
    return 0;
}

int main(int count, char **arguments) {
    if (count != 3) errx(64, "usage: SlowFile MOUNT_POINT CONTROL");
    control = open(arguments[2], O_RDONLY);
    if (control < 0) err(1, "%s", arguments[2]);
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
    disk = mmap(NULL, diskBytes, PROT_READ | PROT_WRITE, flags, -1, 0);
    if (disk == MAP_FAILED) err(1, "mmap");
    prctl(PR_SET_TIMERSLACK, 1);
    struct fuse_operations operations = {
        .getattr = describe,
        .read = readDisk,
        .write = writeDisk,
        .fsync = flushDisk,
    };
    char *options[] = {arguments[0], "-f", "-omax_idle_threads=10", arguments[1]};
    return fuse_main(4, options, &operations, NULL);
}
