/* shipper.h - stores one file in one named log. */
#ifndef ADD_SHIPPER_H
#define ADD_SHIPPER_H

#include "bk-add/bk-ship/content/origin.h"
#include "bk-add/bk-ship/files/other_hosts.h"
#include "bk-add/bk-ship/follow/follow.h"
#include "bk-add/writer/append/waiting.h"

struct pattern;
struct shipper;

enum shipper_state {
	SHIPPER_NEW,      /* The file is open, but nothing else is done. */
	SHIPPER_STARTING, /* The first attempt to open the log is running. */
	SHIPPER_WAITING,  /* That attempt has failed, and more will follow. */
	SHIPPER_RUNNING,  /* The file's stored position has been found. */
	SHIPPER_ENDED,    /* shipper_finish() must be or has been called. */
};

/* What the shippers of a process share. */
struct shipping {
	const struct options *o;
	struct watch *watch;
	/* NULL in a dry run that finds no metadata store. */
	struct bk_runtime *s;
	struct bk_ingest *feed;   /* The parent of the shippers' readers. */
	struct bk_timer *changed; /* Fires when the fileset has work. */
	struct waiting waiting;   /* The wait for the cluster. */
	size_t open_max;  /* The most logs that can be open at once, or 0. */
	int64_t unstored; /* The sum of the results of a dry run. */
	struct other_hosts hosts;
	const struct pattern *pattern; /* NULL without a selection. */
	/* The older files that first runs have left out and that are not reported yet. */
	size_t left_out;
};

/* Open the file `path` for the log `name`. Both strings must outlive the shipper. `group`
 * is NULL without a selection. changed(arg) runs after each change of the shipper's
 * state. */
struct shipper *shipper_new(struct shipping *all, struct source_group *group,
    const char *path, const char *name, void (*changed)(void *arg), void *arg);
void shipper_free(struct shipper *sh);
enum shipper_state shipper_state(const struct shipper *sh);
struct follow *shipper_reader(const struct shipper *sh);

/* Make the shipper store only the earlier versions of its file, and then end, even with -F. */
void shipper_only_finish(struct shipper *sh);
/* Start storing the file, or with -n, counting its unstored bytes. --fence
 * applies only if `may_fence` is true. `from` must outlive the shipper. */
void shipper_start(struct shipper *sh, bool may_fence,
    const struct predecessor *from);
/* Pass on a failure of the metadata store; see appender_store_failed(). */
void shipper_store_failed(struct shipper *sh, enum bk_status status);
/* Report the outcome, release the log, and return the exit status. The shipper can
 * be started again only if its reader was parked. */
int shipper_finish(struct shipper *sh);

/* Return what the shipper does with the matching file `path`. */
enum fate shipper_fate(struct shipper *sh, const char *path,
    const struct file_info *info);

#endif
