/*
 * operands.h - turns the files and patterns of bk-ship's command line into selections.
 *
 * The shell may expand a wildcard to other files in each run. A file's log therefore depends
 * on neither the number nor the order of the operands. All functions exit on an error.
 */
#ifndef ADD_OPERANDS_H
#define ADD_OPERANDS_H

#include "bk-add/bk-ship/follow/ship_options.h"

struct operands {
	/* The patterns, followed by the named files. NULL if the log name has no %f. */
	struct selection *selections;
	/* Without %f, the file to ship. Otherwise the operand that identifies the shipper. */
	char *first;
	bool has_many; /* True if the operands can give several logs. */
};

/* `name` is the format of the log name. This sorts `words`, which must outlive *o. */
void operands_read(struct operands *o, const struct ship_options *in,
    const char *name, char **words);
void operands_fini(struct operands *o);

/* Exit if `pattern` has a form that other programs accept, and that would silently match
 * nothing. `what` names the pattern in the message. */
void operands_check_pattern(const char *what, const char *pattern);

#endif
