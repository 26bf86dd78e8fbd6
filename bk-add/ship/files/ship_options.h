/* ship_options.h - the options of bk-ship that the writer does not see. The path of the
 * file, or the pattern, is the member `source` of struct options. */
#ifndef ADD_SHIP_OPTIONS_H
#define ADD_SHIP_OPTIONS_H

#include "bk-add/writer/conf/options.h"

struct input_options {
	const char *match; /* The pattern of the files, or NULL for one file. */
	const char *const *excluded; /* The patterns of --exclude. */
	size_t nexcluded;
	const char
	    *rotated; /* The directory or pattern of --rotated, or NULL. */
	bool history; /* True if older rotated files are stored too. */
};

#endif
