/* Preloaded on a lab host, this makes a pipe look like a watchdog device. A timeout is written as 128 + seconds. */

#include <linux/watchdog.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>

int ioctl(int descriptor, unsigned long request, ...) {
    va_list more;
    va_start(more, request);
    void *argument = va_arg(more, void *);
    va_end(more);

    if (request == WDIOC_GETSUPPORT) {
        *(struct watchdog_info *)argument = (struct watchdog_info){
            .options = WDIOF_MAGICCLOSE | WDIOF_SETTIMEOUT, .identity = "i6300ESB timer"};
        return 0;
    }
    if (request == WDIOC_SETTIMEOUT) {
        int seconds = *(int *)argument;
        unsigned char byte = 128 + seconds;
        return seconds < 128 && write(descriptor, &byte, 1) == 1 ? 0 : -1;
    }
    return syscall(SYS_ioctl, descriptor, request, argument);
}
