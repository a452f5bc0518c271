/* SQLite for the browser app. Its own WASI configuration has no WAL, which snapshots need. So this
 * builds the Unix VFS, which already arbitrates between the connections of one process. As no other
 * process exists, every file lock is granted, and shared memory is heap memory. */

/* Reading a file costs a call into JavaScript, so overflow pages go through the page cache too. */
#define SQLITE_DIRECT_OVERFLOW_READ 0
#define _GNU_SOURCE
#define _WASI_EMULATED_MMAN
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { F_RDLCK, F_WRLCK, F_UNLCK, F_GETLK = 12, F_SETLK, F_SETLKW };

static int grant_lock(int fd, int command, ...) {
  if (command == F_GETLK) {
    va_list arguments;
    va_start(arguments, command);
    va_arg(arguments, struct flock *)->l_type = F_UNLCK;
    va_end(arguments);
  }
  return 0;
}

static void *map_heap(void *at, size_t length, int protection, int flags, int fd, off_t offset) {
  void *memory = calloc(1, length);
  return memory ? memory : MAP_FAILED;
}

static int unmap_heap(void *memory, size_t length) {
  free(memory);
  return 0;
}

/* Files have neither modes nor owners. SQLite changes an owner only when it runs as root. */
static int ignore_mode(int fd, mode_t mode) { return 0; }
static uid_t not_root(void) { return 1; }

#define fcntl grant_lock
#define mmap map_heap
#define munmap unmap_heap
#define fchmod ignore_mode
#define fchown 0
#define geteuid not_root
#define getpid() 1

#undef __wasi__
#undef SQLITE_THREADSAFE
#define SQLITE_THREADSAFE 0
#define SQLITE_MAX_MMAP_SIZE 0
#define SQLITE_OMIT_LOAD_EXTENSION
#define HAVE_MREMAP 0
#define USE_PREAD 1

#include "sqlite3mc_amalgamation.c"
