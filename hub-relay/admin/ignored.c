/* ignored.c - lists the options that each mode of hub-relay does not use. */
#include "hub-relay/admin/ignored.h"

#include "connect/hubs.h"

#include <string.h>

static const char *const server_options[] = {"ack-quorum", "daemon", "ensemble",
    "idle-exit", "ledger-size", "max-connections", "memory", "metrics", "peer",
    "peer-address", "peer-keep", "peer-keep-size", "pidfile", "ports-file",
    "ready-fd", "restored", "session-timeout", "shards", "user", "write-quorum",
    NULL};

static void
warn(const char *name, const char *when)
{
	bk_opt_warn_ignored((const char *[]){name, NULL}, when);
}

void
ignored_warn(const struct options *o, bool forwards)
{
	const char *when = "on a hub";
	bool is_client = false;

	if (o->keygen != NULL) {
		when = "with --keygen";
		warn("delete", when);
		warn("wipe", when);
	} else if (o->test) {
		warn("list", "with -t");
		warn("wipe", "with -t");
		return;
	} else if (o->list != NULL) {
		is_client = strcmp(o->list, "hubs") != 0;
		when = is_client ? "with --list" : "with --list hubs";
		warn("wipe", when);
	} else if (o->unlink != NULL) {
		when = "with --unlink";
	} else if (o->wipe) {
		when = "with --wipe";
	} else if (o->delete || forwards) {
		is_client = true;
		when = o->delete ? "with --delete" : "in inetd's nowait mode";
	}
	if (is_client || o->keygen != NULL || o->list != NULL || o->wipe ||
	    o->unlink != NULL) {
		bk_opt_warn_ignored(server_options, when);
		/* An address lets the forwarder admit other machines. */
		if (!forwards) {
			warn("advertise", when);
			warn("listen", when);
		}
	}
	if (o->keygen != NULL || o->list != NULL || (is_client && !o->delete))
		warn("region", when);
	if (is_client && o->list == NULL && !o->delete)
		warn("compression", when);
	if (o->list == NULL)
		warn("json", "without --list");
	if (is_client)
		bk_hubs_warn_ignored(o->hub);
	else
		warn("hub", when);
}
