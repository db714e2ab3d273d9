/* For LD_PRELOAD. A file named "device" answers a watchdog's ioctls, and a write to it or a read from it hangs while
 * "device.hang" exists. Each access is appended to "device.log" as "PID EVENT". */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int device_file(int fd, const char *suffix, char path[static 512]) {
    char link[32];
    sprintf(link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, 500);
    if (length < 7 || memcmp(path + length - 7, "/device", 7)) return 0;
    strcpy(path + length, suffix);
    return 1;
}

static void record(int fd, const char *event) {
    char path[512];
    device_file(fd, ".log", path);
    int log = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    dprintf(log, "%d %s\n", getpid(), event);
    close(log);
}

static void access_device(int fd, const char *event) {
    char flag[512];
    if (!device_file(fd, ".hang", flag)) return;
    if (!access(flag, F_OK)) record(fd, "hang");
    while (!access(flag, F_OK)) usleep(10000);
    record(fd, event);
}

int ioctl(int fd, unsigned long request, void *argument) {
    if (_IOC_TYPE(request) != 'W') return syscall(SYS_ioctl, fd, request, argument);
    if (request == WDIOC_GETSUPPORT) *(unsigned *)argument = WDIOF_SETTIMEOUT | WDIOF_MAGICCLOSE;
    return 0;
}

ssize_t write(int fd, const void *bytes, size_t length) {
    if (length == 1) access_device(fd, *(const char *)bytes == 'V' ? "disarm" : "feed");
    return syscall(SYS_write, fd, bytes, length);
}

ssize_t pread64(int fd, void *bytes, size_t length, off64_t offset) {
    access_device(fd, "read");
    return syscall(SYS_pread64, fd, bytes, length, offset);
}
