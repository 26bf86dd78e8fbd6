/*
 * filenames.h - formats and parses the names of the files in a data directory;
 * see bk-disk(5). A file is written under a temporary name and renamed once it
 * is durable.
 */
#ifndef BOOKIE_FILENAMES_H
#define BOOKIE_FILENAMES_H

#include <limits.h>
#include <stdint.h>

#define FILENAME_SIZE 32
#define FILENAME_LOCK "LOCK"
#define FILENAME_BALLAST "ballast"
#define FILENAME_MANIFEST "MANIFEST"
#define FILENAME_HISTORY "HISTORY"
#define FILENAME_RECOMPRESSED "RECOMPRESSED"
#define FILENAME_COOKIE "VERSION"
#define FILENAME_BAD ".bad"
#define FILENAME_TEMPORARY ".new"

/* Format the name of an entry log, such as "0000002a.log". */
void filename_log(char name[FILENAME_SIZE], uint32_t number);
/* Format the name of the index of logs low to high, such as
 * "00000001-0000002a.index". */
void filename_index(char name[FILENAME_SIZE], uint32_t low, uint32_t high);
/* Append FILENAME_TEMPORARY to name. */
void filename_temporary(char temporary[FILENAME_SIZE], const char *name);

/* Return whether `name` is the name of an entry log, an index file or a
 * temporary file. The first two functions also extract the log numbers. */
bool filename_is_log(const char *name, uint32_t *number);
bool filename_is_index(const char *name, uint32_t *low, uint32_t *high);
bool filename_is_temporary(const char *name);

#endif
