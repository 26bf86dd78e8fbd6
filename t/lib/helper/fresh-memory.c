/*
 * fresh-memory - print the distinct bytes that malloc() returns, in hexadecimal.
 *
 * The blocks have sizes for each of glibc's strategies. Each size is allocated
 * twice, so that the second block reuses memory that was zeroed and freed.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

/* The compiler must not know that this function returns uninitialized memory. */
static void *(*volatile allocate)(size_t) = malloc;

static void
sample(size_t size, bool seen[256])
{
	unsigned char *block = allocate(size);

	if (block == NULL)
		err(EX_OSERR, "malloc");
	for (size_t i = 0; i < size; i++)
		seen[block[i]] = true;
	explicit_bzero(block, size);
	free(block);
}

int
main(void)
{
	bool seen[256] = {false};

	for (size_t size = 16; size <= 1 << 20; size *= 4) {
		sample(size, seen);
		sample(size, seen);
	}
	for (unsigned byte = 0; byte < 256; byte++)
		if (seen[byte])
			printf("%02x\n", byte);
	return (0);
}
