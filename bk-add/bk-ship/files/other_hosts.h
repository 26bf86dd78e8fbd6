/* other_hosts.h - finds the logs that a name with %h has under other host names. */
#ifndef ADD_OTHER_HOSTS_H
#define ADD_OTHER_HOSTS_H

#include "bk-add/bk-ship/follow/ship_options.h"
#include "client/name/named_log.h"

/* The state that the searches of a process share. It starts as zeros. */
struct other_hosts {
	bool is_listed;
	struct bk_node names; /* All logs. The owner must finalize this. */
	size_t steps;         /* The work that the searches have done. */
	/* The host's part of the last name that was accepted, or "". */
	char former[BK_NAME_MAX + 1];
};

/* Call `accept` with each log that differs from o->target only in the host name, until it
 * returns true. This blocks. A process lists the logs once, and tries a limited number. */
enum bk_status other_hosts_search(struct other_hosts *h, struct bk_client *c,
    const struct options *o, bool (*accept)(void *arg, char *log), void *arg);

#endif
