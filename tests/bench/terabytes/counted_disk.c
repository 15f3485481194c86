// Preloaded into a process by counted_disk.ts. It models a small page cache and one hard disk below
// the databases and segments. A read that misses the cache is a seek, unless it is near the
// previous one. Write-ahead logs, flushes and directory lookups are free, so the counts are lower
// bounds.

#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { page_bytes = 4096, cache_ways = 8, files_max = 20000 };
// The drive's own cache serves pages this close to the previous read.
enum { near_pages_before = 16, near_pages_after = 255 };
// A node reads large blocks with direct I/O, which bypasses the page cache.
enum { direct_bytes_min = 500000 };
typedef enum { unknown, ignored, database, segment } Kind;

// A file that is shared with counted_disk.ts, which knows the order of the doubles.
typedef struct {
  double cache_pages, seeks, pages_read, pages_written, segment_bytes;
  uint64_t head, cache[];
} Disk;

static Disk *disk;
static struct { Kind kind; uint64_t first_page; } files[files_max];
static int lock;
// Each byte of a segment counts as this many, so that tiny leaves can stand for large ones.
static long segment_scale = 1;

static uint64_t first_page_of(int fd) {
  struct stat info;
  return fstat(fd, &info) == 0 ? (uint64_t)info.st_ino << 28 : 0;
}

static Disk *map_disk(const char *path) {
  int fd = open(path, O_RDWR);
  Disk *mapped = mmap(0, lseek(fd, 0, SEEK_END), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (mapped == MAP_FAILED) abort();
  close(fd);
  return mapped;
}

__attribute__((constructor)) static void attach(void) {
  const char *path = getenv("COUNTED_DISK");
  if (path) disk = map_disk(path);
  const char *scale = getenv("COUNTED_DISK_SCALE");
  if (scale) segment_scale = atol(scale);
}

// Makes a page the most recently used of its cache set. Returns whether it was cached.
static int touch(Disk *on, uint64_t page) {
  uint64_t sets = on->cache_pages / cache_ways;
  uint64_t *set = on->cache + (page * 0x9e3779b97f4a7c15 >> 20) % sets * cache_ways;
  int way = 0;
  while (way < cache_ways - 1 && set[way] != page) way++;
  int was_cached = set[way] == page;
  memmove(set + 1, set, way * sizeof *set);
  set[0] = page;
  return was_cached;
}

// Caches a random share of a database's pages, its interior pages, and the small tables at its
// start.
void warm(const char *disk_path, const char *path, double share) {
  Disk *on = map_disk(disk_path);
  int fd = open(path, O_RDONLY);
  uint64_t first = first_page_of(fd);
  unsigned char type;
  for (uint64_t page = 0; pread(fd, &type, 1, page * page_bytes) == 1; page++) {
    if (page < 200 || type == 2 || type == 5 || drand48() < share) touch(on, first + page);
  }
  close(fd);
}

static Kind kind_of(int fd) {
  if (!disk || fd < 0 || fd >= files_max) return ignored;
  if (files[fd].kind != unknown) return files[fd].kind;
  char link[40], path[1024] = "";
  sprintf(link, "/proc/self/fd/%d", fd);
  int length = readlink(link, path, sizeof path - 1);
  if (length < 3) return ignored;
  files[fd].first_page = first_page_of(fd);
  if (strstr(path, "/segments/") || strstr(path, "/lists/")) return files[fd].kind = segment;
  return files[fd].kind = strcmp(path + length - 3, ".db") == 0 ? database : ignored;
}

// Counts a finished call, and returns its result. A negative offset means the file's position.
static ssize_t count(int fd, off_t offset, ssize_t bytes, int is_write) {
  Kind kind = bytes > 0 ? kind_of(fd) : ignored;
  if (kind == ignored || (kind == segment && is_write)) return bytes;
  if (offset < 0) offset = lseek(fd, 0, SEEK_CUR) - bytes;
  long scale = kind == segment ? segment_scale : 1;
  uint64_t first = files[fd].first_page + offset * scale / page_bytes;
  uint64_t last = files[fd].first_page + ((offset + bytes) * scale - 1) / page_bytes;
  int is_direct = kind == segment && (scale > 1 || bytes >= direct_bytes_min);
  int misses = 0;
  while (__sync_lock_test_and_set(&lock, 1)) usleep(20);
  for (uint64_t page = first; page <= last; page++) misses += is_direct || !touch(disk, page);
  if (kind == segment) disk->segment_bytes += bytes;
  if (is_write) {
    disk->pages_written += last - first + 1;
  } else if (misses > 0) {
    // Direct I/O rounds a read to whole pages, so that consecutive reads overlap by up to two.
    uint64_t before = near_pages_before + 2 * (scale - 1);
    disk->seeks += first + before < disk->head || first >= disk->head + near_pages_after;
    disk->head = last;
    if (kind == database) disk->pages_read += misses;
  }
  __sync_lock_release(&lock);
  return bytes;
}

ssize_t pread64(int fd, void *to, size_t bytes, off_t offset) {
  return count(fd, offset, syscall(SYS_pread64, fd, to, bytes, offset), 0);
}

ssize_t pread(int fd, void *to, size_t bytes, off_t offset) {
  return pread64(fd, to, bytes, offset);
}

ssize_t pwrite64(int fd, const void *from, size_t bytes, off_t offset) {
  return count(fd, offset, syscall(SYS_pwrite64, fd, from, bytes, offset), 1);
}

ssize_t pwrite(int fd, const void *from, size_t bytes, off_t offset) {
  return pwrite64(fd, from, bytes, offset);
}

ssize_t read(int fd, void *to, size_t bytes) {
  return count(fd, -1, syscall(SYS_read, fd, to, bytes), 0);
}

int close(int fd) {
  if (fd >= 0 && fd < files_max) files[fd].kind = unknown;
  return syscall(SYS_close, fd);
}

// Adds 32 TiB of free space. With only the real disk's, a large model would be a full pool, and
// the collector's walks would count toward every measurement.
int statfs64(const char *path, struct statfs64 *info) {
  int result = syscall(SYS_statfs, path, info);
  if (result != 0 || !disk) return result;
  uint64_t added = (32ull << 40) / info->f_bsize;
  info->f_blocks += added;
  info->f_bfree += added;
  info->f_bavail += added;
  return 0;
}

int statfs(const char *path, struct statfs *info) {
  return statfs64(path, (struct statfs64 *)info);
}
