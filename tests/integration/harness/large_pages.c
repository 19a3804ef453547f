// Preloaded, it gives the program's own calls the rules of a kernel whose pages have
// RINGHOLD_TEST_PAGE_BYTES: addresses must be aligned, and lengths are rounded up. Shared libraries keep the
// real page size.
#define _GNU_SOURCE
#include <errno.h>
#include <link.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static size_t page_bytes_for(const void* caller) {
  const ElfW(Phdr)* headers = (const void*)getauxval(AT_PHDR);
  const uintptr_t base = (uintptr_t)headers - headers[0].p_vaddr;  // the first is PT_PHDR
  for (size_t i = 0; i < getauxval(AT_PHNUM); ++i) {
    if (headers[i].p_type == PT_LOAD && (uintptr_t)caller - base - headers[i].p_vaddr < headers[i].p_memsz)
      return strtoul(getenv("RINGHOLD_TEST_PAGE_BYTES"), NULL, 10);
  }
  return getauxval(AT_PAGESZ);
}

#define CALLERS_PAGE_BYTES page_bytes_for(__builtin_return_address(0))

static size_t round_up(size_t bytes, size_t page) {
  return (bytes + page - 1) / page * page;
}

static int is_refused(const void* address, size_t page) {
  if ((uintptr_t)address % page == 0) return 0;
  errno = EINVAL;
  return 1;
}

void* mmap(void* address, size_t bytes, int protection, int flags, int file, off_t offset) {
  const size_t page = CALLERS_PAGE_BYTES;
  if (is_refused(address, page)) return MAP_FAILED;
  const size_t slack = address == NULL ? page - getauxval(AT_PAGESZ) : 0;
  const long mapped =
      syscall(SYS_mmap, address, round_up(bytes, page) + slack, protection, flags, file, offset);
  return mapped == -1 ? MAP_FAILED : (void*)round_up(mapped, page);
}

int munmap(void* address, size_t bytes) {
  const size_t page = CALLERS_PAGE_BYTES;
  return is_refused(address, page) ? -1 : syscall(SYS_munmap, address, round_up(bytes, page));
}

int mprotect(void* address, size_t bytes, int protection) {
  const size_t page = CALLERS_PAGE_BYTES;
  return is_refused(address, page) ? -1 : syscall(SYS_mprotect, address, round_up(bytes, page), protection);
}

int madvise(void* address, size_t bytes, int advice) {
  const size_t page = CALLERS_PAGE_BYTES;
  return is_refused(address, page) ? -1 : syscall(SYS_madvise, address, round_up(bytes, page), advice);
}

long __sysconf(int name);  // glibc's other name for the real one

long sysconf(int name) {
  return name == _SC_PAGESIZE ? (long)CALLERS_PAGE_BYTES : __sysconf(name);
}

void* mremap(void* address, size_t old_bytes, size_t new_bytes, int flags, ...) {
  const size_t page = CALLERS_PAGE_BYTES;
  va_list more;
  va_start(more, flags);
  void* target = (flags & MREMAP_FIXED) != 0 ? va_arg(more, void*) : NULL;
  va_end(more);
  if (is_refused(address, page) || is_refused(target, page)) return MAP_FAILED;
  return (void*)syscall(SYS_mremap, address, round_up(old_bytes, page), round_up(new_bytes, page), flags,
                        target);
}
