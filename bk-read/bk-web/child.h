/* child.h - starts the process of a search. */
#ifndef WEB_CHILD_H
#define WEB_CHILD_H

#include "bk-read/bk-web/query.h"

#include <sys/types.h>

struct child {
	pid_t pid;
	int output, errors; /* The non-blocking ends of two pipes. */
};

/* Run the query's program from the directory of bk-web. Return 0, or -1 with errno. A program that
 * cannot be executed says so on its standard error. */
int child_start(struct child *c, const struct query *q);

#endif
