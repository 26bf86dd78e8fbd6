/* ship_options.h - the options of bk-ship that the writer does not see. The path of the
 * file, or the pattern, is the member `source` of struct options. */
#ifndef ADD_SHIP_OPTIONS_H
#define ADD_SHIP_OPTIONS_H

#include "bk-add/writer/conf/options.h"

/* A pattern, or the files that the operands name in one directory. */
struct selection {
	/* For named files, this is the pattern for all files of their directory. */
	char *pattern;
	char *directory; /* The prefix of the paths of named files, or NULL. */
	/* Their base names, sorted and distinct. */
	const char **names;
	size_t nnames;
	struct selection *next;
};

struct ship_options {
	/* The files, each of which has its own log, or NULL for one file. */
	const struct selection *match;
	const char *const *excluded; /* The patterns of --exclude. */
	size_t nexcluded;
	char *cwd; /* The working directory, for those patterns, or NULL. */
	/* The directory or pattern of --rotated, or NULL. */
	const char *rotated;
	const char *record_start; /* The text of --multiline, or NULL. */
};

#endif
