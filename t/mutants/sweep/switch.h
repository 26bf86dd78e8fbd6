/*
 * switch.h - lets one build contain all mutants. The sweep includes it in each source.
 *
 * $SWEEP_MUTANT is the number of the active mutant. $SWEEP_RECORD names a file with one
 * byte for each mutant, which is set when that mutant would have made a difference.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static long sweep_active = -1;
static unsigned char *sweep_record;

[[gnu::constructor]] static void
sweep_start(void)
{
	const char *number = getenv("SWEEP_MUTANT");
	const char *path = getenv("SWEEP_RECORD");
	int fd;

	if (number != NULL)
		sweep_active = strtol(number, NULL, 10);
	if (path == NULL || (fd = open(path, O_RDWR)) == -1)
		return;
	sweep_record = mmap(NULL, (size_t)lseek(fd, 0, SEEK_END),
	    PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (sweep_record == MAP_FAILED)
		abort();
	(void)close(fd);
}

static inline int
sweep_choose(long number, int mutated, int original)
{
	if (sweep_record != NULL && mutated != original)
		sweep_record[number] = 1;
	return (number == sweep_active ? mutated : original);
}

#define SWEEP_FORCE(number, value, ...) \
	sweep_choose(number, value, !!(__VA_ARGS__))
#define SWEEP_SKIP(number, value, ...) \
	(sweep_choose(number, true, false) ? (value) : !!(__VA_ARGS__))
#define SWEEP_IGNORE(number, value, ...) sweep_choose(number, 0, __VA_ARGS__)
