/* filenames.c - formats and parses the names of entry logs and index files. */
#include "bk-bookied/io/filenames.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void
filename_log(char name[FILENAME_SIZE], uint32_t number)
{
	(void)snprintf(name, FILENAME_SIZE, "%08" PRIx32 ".log", number);
}

void
filename_index(char name[FILENAME_SIZE], uint32_t low, uint32_t high)
{
	(void)snprintf(name, FILENAME_SIZE, "%08" PRIx32 "-%08" PRIx32 ".index",
	    low, high);
}

void
filename_temporary(char temporary[FILENAME_SIZE], const char *name)
{
	(void)strlcpy(temporary, name, FILENAME_SIZE);
	(void)strlcat(temporary, FILENAME_TEMPORARY, FILENAME_SIZE);
}

/* Parse up to eight hexadecimal digits. The callers detect malformed names by
 * formatting the result again and comparing. */
static uint32_t
parse_number(const char *s)
{
	char copy[9];

	(void)strlcpy(copy, s, sizeof(copy));
	return ((uint32_t)strtoul(copy, NULL, 16));
}

bool
filename_is_log(const char *name, uint32_t *number)
{
	char same[FILENAME_SIZE];

	*number = parse_number(name);
	filename_log(same, *number);
	return (strcmp(name, same) == 0);
}

bool
filename_is_index(const char *name, uint32_t *low, uint32_t *high)
{
	char same[FILENAME_SIZE];

	if (strlen(name) < 17)
		return (false);
	*low = parse_number(name);
	*high = parse_number(name + 9);
	filename_index(same, *low, *high);
	return (strcmp(name, same) == 0 && *low <= *high);
}

bool
filename_is_temporary(const char *name)
{
	size_t len = strlen(name);
	size_t suffix = strlen(FILENAME_TEMPORARY);

	return (len > suffix &&
	    strcmp(name + len - suffix, FILENAME_TEMPORARY) == 0);
}
