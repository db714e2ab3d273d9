/* Records which functions of an x86-64 program run, with a one-shot breakpoint at the start of each.
 * PROGRAM.offsets lists them in ascending order, and PROGRAM.hits has a byte for each, which all processes share. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

static uint8_t *base, *original, *hits;
static uint32_t *offsets;
static size_t count;

static int find_base(struct dl_phdr_info *program, size_t size, void *unused) {
    base = (uint8_t *)program->dlpi_addr;
    return 1;
}

static int compare(const void *a, const void *b) { return (int)(*(const uint32_t *)a - *(const uint32_t *)b); }

static void on_breakpoint(int signal, siginfo_t *info, void *context) {
    uint8_t *address = (uint8_t *)--((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP];
    uint32_t offset = address - base;
    size_t index = (uint32_t *)bsearch(&offset, offsets, count, sizeof offset, compare) - offsets;
    *address = original[index];
    hits[index] = 1;
}

static void *map(const char *suffix, size_t *size) {
    char program[PATH_MAX] = {0}, path[PATH_MAX + 16];
    if (readlink("/proc/self/exe", program, sizeof program - 1) < 0) abort();
    snprintf(path, sizeof path, "%s.%s", program, suffix);
    int file = open(path, O_RDWR);
    *size = lseek(file, 0, SEEK_END);
    void *content = mmap(NULL, *size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (content == MAP_FAILED) abort();
    close(file);
    return content;
}

__attribute__((constructor)) static void set_breakpoints(void) {
    offsets = map("offsets", &count);
    hits = map("hits", &count);
    original = malloc(count);
    dl_iterate_phdr(find_base, NULL);
    uint8_t *first_page = base + (offsets[0] & ~4095u);
    mprotect(first_page, base + offsets[count - 1] + 1 - first_page, PROT_READ | PROT_WRITE | PROT_EXEC);
    sigaction(SIGTRAP, &(struct sigaction){.sa_sigaction = on_breakpoint, .sa_flags = SA_SIGINFO}, NULL);
    for (size_t index = 0; index < count; index++) {
        original[index] = base[offsets[index]];
        if (!hits[index]) base[offsets[index]] = 0xcc;
    }
}
