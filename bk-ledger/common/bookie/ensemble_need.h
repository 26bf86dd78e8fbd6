/*
 * ensemble_need.h - how many writable bookies the cluster's writers need.
 *
 * A new ledger needs as many bookies as its ensemble size. With the default
 * sizes, only an ack quorum of them must be writable.
 */
#ifndef LEDGER_ENSEMBLE_NEED_H
#define LEDGER_ENSEMBLE_NEED_H

#include "config/opt/opt.h"
#include "connect/runtime.h"
#include "meta/chain/chain.h"

/* The quorum settings of the configuration files, or 0 where unset. */
struct quorum_settings {
	int64_t ensemble, write, ack;
};

extern struct quorum_settings ensemble_settings;

/* Option table entries that read the configuration settings "ensemble",
 * "write-quorum" and "ack-quorum" into ensemble_settings. */
/* clang-format off */
#define ENSEMBLE_OPT(name, member) \
	{0, name, BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &ensemble_settings.member, .arg = "N", \
	    .help = "assume that writers use this setting"}
#define ENSEMBLE_OPTS \
	ENSEMBLE_OPT("ensemble", ensemble), \
	ENSEMBLE_OPT("write-quorum", write), \
	ENSEMBLE_OPT("ack-quorum", ack)
/* clang-format on */

#define LONGEST_LOGS 3

struct long_log {
	char name[BK_NAME_MAX + 1];
	uint64_t ledgers;
};

struct ensemble_need {
	int size;     /* The largest ensemble size in use. */
	int writable; /* With fewer writable bookies, some writer fails. */
	/* Where `writable` comes from, such as "log app", and the number of
	 * writable bookies that a writer without options needs. */
	char strictest[BK_NAME_MAX + 32];
	int by_default;
	/* The name of the named log whose ensemble size is `size`, or "" if
	 * that size does not come from a named log. */
	char log[BK_NAME_MAX + 1];
	/* Where `size` comes from, such as "log app". Used in messages. */
	char user[BK_NAME_MAX + 32];
	/* The name of an object, such as "log app", whose ensemble size is
	 * unknown because its metadata is corrupt, or "". */
	char corrupt[BK_NAME_MAX + 32];
	char corrupt_ledger
	    [24]; /* The id of that object if it is a ledger, or "". */
	/* The write quorum of the hubs' newest ledger, or 0 if they have none. */
	int hub_copies;
	/* Number of named logs that were not read before the deadline. */
	size_t skipped_logs;
	/* The logs with the most ledgers, in descending order. Unused items are zeros. */
	struct long_log longest[LONGEST_LOGS];
};

/*
 * Find the largest ensemble size that writers use. The candidates are the
 * ensemble size in the configuration, that of each named log, and that of the
 * hubs' newest ledger.
 *
 * Named logs that have not been read by `deadline` are skipped. `deadline` is a
 * time of bk_clock_now(), or BK_FOREVER. Return BK_OK or the error of the
 * metadata store.
 */
enum bk_status ensemble_need_read(struct bk_runtime *s, int64_t deadline,
    struct ensemble_need *need);
/* Call this after ensemble_need_read(). If nothing uses the cluster, take the sizes
 * from the ledger `newest`, or the defaults if that is -1. */
enum bk_status ensemble_need_complete(struct bk_runtime *s, int64_t newest,
    struct ensemble_need *need);
/* Return the number of copies that a new ledger of this named log gets. */
int ensemble_need_log_copies(const struct bk_runtime *s,
    const struct bk_chain *c);

#endif
