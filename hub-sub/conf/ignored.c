/* ignored.c - lists the options that each task of hub-sub does not use. */
#include "hub-sub/conf/ignored.h"

#include "config/opt/opt.h"

static void
warn_for_inspection(const struct options *o, const char *when)
{
	bk_opt_warn_ignored((const char *[]){"bound", "create", "shared",
				"window", NULL},
	    when);
	if (o->ack != ACK_NONE)
		bk_opt_warn_ignored((const char *[]){"ack", NULL}, when);
	bk_opt_warn_ignored((const char *[]){o->task == TASK_UNSUBSCRIBE ?
				    "json" :
				    "force",
				NULL},
	    when);
	if (o->task != TASK_PEEK)
		bk_opt_warn_ignored((const char *[]){"count", "delimiter",
					"format", "framed", "null", "raw",
					"seal", NULL},
		    when);
}

static void
warn_for_reading(const struct options *o)
{
	if (o->subscriber == NULL)
		bk_opt_warn_ignored((const char *[]){"bound", "window", NULL},
		    "without -s");
	else if (o->ack == ACK_NONE)
		bk_opt_warn_ignored((const char *[]){"window", NULL},
		    "with --ack=none");
	if (o->once && o->subscriber == NULL)
		bk_opt_warn_ignored((const char *[]){"retry-delay", NULL},
		    "with --once");
	if (o->once)
		bk_opt_warn_ignored((const char *[]){"count", "jobs", "rate",
					NULL},
		    "with --once");
	if (o->count != 0)
		return;
	bk_opt_warn_ignored((const char *[]){"drain", "idle-exit", "max-tries",
				"priority", "rate", "retry-delay", "retry-for",
				"timeout", NULL},
	    "with -c 0");
	if (o->npatterns > 0 && o->mode == BK_HUB_ATTACH)
		bk_opt_warn_ignored((const char *[]){"bound", "where", NULL},
		    "on future topics with --attach and -c 0; omit --attach to change the pattern");
}

void
ignored_warn(const struct options *o)
{
	if (o->task == TASK_READ)
		warn_for_reading(o);
	else if (o->task == TASK_PEEK)
		warn_for_inspection(o, "with --peek");
	else if (o->task == TASK_LAG)
		warn_for_inspection(o, "with --lag");
	else if (o->task == TASK_UNSUBSCRIBE)
		warn_for_inspection(o, "with --unsubscribe");
	bk_hubs_warn_ignored(o->hubs.hub);
}
