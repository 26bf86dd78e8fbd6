/*
 * Keeps gcov's counters in a file. "make coverage" links this into every
 * program and dynamic library.
 *
 * gcov normally writes its counters when a process calls exit(). Tests end most
 * servers with SIGKILL, and the programs also call _exit() and execve().
 * Therefore all processes of one binary map the same file over their counters.
 * The file is in the folder COUNTERS, and its name is the binary's build id.
 *
 * If BK_COVERAGE_DUMP is "program" or "library", a binary of that kind adds its
 * counters to gcov's data files and exits before main().
 */
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifndef COUNTERS
#define COUNTERS "counters"
#endif

#pragma GCC visibility push(hidden)
/* The linker defines these symbols; see counters.ld. */
extern char coverage_start[], coverage_end[];
extern const uint32_t coverage_id[2];
extern const ElfW(Ehdr) elf_header __asm__("__ehdr_start");

void write_gcov_files(void) __asm__("__real___gcov_exit");
void skip_gcov_files(void) __asm__("__wrap___gcov_exit");
#pragma GCC visibility pop

void
skip_gcov_files(void)
{
}

/*
 * A process that cannot open the file, for example in a mount namespace that
 * hides it, runs without being counted.
 */
static void
map_counters(size_t size, int sharing)
{
	char path[sizeof COUNTERS + 17];
	struct stat st;
	int fd;

	(void)snprintf(path, sizeof path, "%s/%08" PRIx32 "%08" PRIx32,
	    COUNTERS, coverage_id[0], coverage_id[1]);
	/* In a shared folder, O_CREAT may be refused for another user's file. */
	if ((fd = open(path, O_RDWR)) == -1) {
		mode_t mask = umask(0);

		fd = open(path, O_RDWR | O_CREAT, 0666);
		(void)umask(mask);
	}
	if (fd == -1)
		return;
	if (fstat(fd, &st) == 0 &&
	    (st.st_size == (off_t)size || ftruncate(fd, (off_t)size) == 0))
		(void)mmap(coverage_start, size, PROT_READ | PROT_WRITE,
		    sharing | MAP_FIXED, fd, 0);
	(void)close(fd);
}

/* gcov registers the object files with priority 100, before this function. */
__attribute__((constructor(102))) static void
start_counting(void)
{
	const char *dump = getenv("BK_COVERAGE_DUMP");
	int saved = errno;
	bool is_program =
	    getauxval(AT_PHDR) == (uintptr_t)&elf_header + elf_header.e_phoff;

	/* gcov adds the counts in its files to the counters before it writes them. */
	map_counters((uintptr_t)coverage_end - (uintptr_t)coverage_start,
	    dump != NULL ? MAP_PRIVATE : MAP_SHARED);
	if (dump != NULL &&
	    strcmp(dump, is_program ? "program" : "library") == 0) {
		write_gcov_files();
		_exit(0);
	}
	errno = saved;
}
