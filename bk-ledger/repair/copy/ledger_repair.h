/*
 * ledger_repair.h - restores the missing replicas of one ledger.
 *
 * It is safe to repeat a repair, to start two at once, to run one beside
 * Apache's replication workers, and to kill one at any moment.
 *
 * A repair holds the ledger's repair lock. For each fragment
 * with faulty ensemble members (bookies), it reads every missing entry from an
 * intact replica and verifies its digest. It writes the entry unchanged to the
 * member that lacks it, or to a spare bookie if the member is lost. Once all
 * entries are durable, the repair verifies the copies of the spare bookies, and
 * puts those bookies into the ensemble (copy_commit.h). The ledger is then checked
 * again. While Apache's worker has the lock, the repair
 * still copies entries to the members that lack them, because that changes no
 * metadata.
 *
 * The bookies of an open ledger's last fragment get their missing entries in the
 * same way, which does not disturb the writer. The ledger must be closed,
 * however, before one of them can be replaced or leave limbo. The repair asks
 * the writer to close it. If the writer is gone, or has not done so within the
 * grace period, the repair recovers the ledger, which fences the writer.
 *
 * A word index with an entry that cannot be read is deleted instead.
 *
 * On request, the repair then raises the ledger's number of copies; see
 * ledger_repair_raise.c.
 */
#ifndef LEDGER_LEDGER_REPAIR_H
#define LEDGER_LEDGER_REPAIR_H

#include "bk-ledger/repair/check/replica_check.h"
#include "bk-ledger/repair/copy/outages.h"

#define LEDGER_REPAIR_GRACE (30 * BK_SECOND)
/* Separates the host from the process id in the name of a lock owner. Apache's
 * workers store only the host. */
#define LEDGER_REPAIR_PID " pid "

struct ledger_repair_options {
	struct replica_check_options check;
	/* Nanoseconds to wait for an unresponsive bookie to respond, or for the
	 * ledger's writer to close the ledger. With check.delays, the wait for a silent
	 * bookie counts for all ledgers. */
	int64_t grace;
	/* If not NULL, a bookie that is down is replaced only once it counts as
	 * lost; see outages.h. */
	const struct outages *outages;
	/* If true, an unresponsive bookie is not replaced even after `grace`, unless it
	 * has been silent for the lost-delay. */
	bool keep_unresponsive;
	/* While this points to true, the repair does only the work that needs no slow or
	 * silent bookie; see result->is_postponed. It may be NULL. This option and the
	 * next need check.delays. */
	const bool *postpones;
	/* If true, the task is to replace the bookies in check.avoid. Other members that
	 * are slow or do not respond are then left as they are. */
	bool ignores_slow;
	int64_t lock_wait; /* Nanoseconds to wait for another process's lock. */
	/* The name of this process, stored in the repair lock. It must contain
	 * LEDGER_REPAIR_PID. */
	const char *who;
	/* If true, entries without any replica are recorded as lost and
	 * skipped. */
	bool lose;
	/* If the write quorum is lower, add bookies until the ledger has this many
	 * copies. */
	int copies;
	/* If true, and one machine has all copies of some entries, move a copy to another. */
	bool spreads;
	int64_t rate;        /* Bytes written per second; 0 for no limit. */
	int64_t *rate_clock; /* See struct fragment_copy_config. */
};

struct ledger_repair_events {
	/* Called after the missing replicas of entries `first` to `last` have
	 * been copied. `from` is the bookie that lacked them, and `to` is the
	 * bookie that received them. The two differ only if the bookie was
	 * replaced. */
	void (*fragment_repaired)(void *arg, int64_t first, int64_t last,
	    const char *from, const char *to);
	/* The metadata now lists `to` copies of each entry instead of `from`. */
	void (*raised)(void *arg, int from, int to);
	/* Entries [first, last] have no replica left, and are now recorded as
	 * lost in the ledger metadata. */
	void (*lost)(void *arg, int64_t first, int64_t last);
	/*
	 * Called when the repair has to wait, at most once for each value of
	 * `why`:
	 *
	 * - BK_EHELD: another process holds the repair lock
	 * - BK_ENOTCLOSED: the writer has not closed the ledger yet
	 * - BK_EUNREACHABLE: a bookie does not respond
	 * - BK_ENOTENOUGH: no spare bookie is available
	 */
	void (*waiting)(void *arg, enum bk_status why);
};

struct ledger_repair_result {
	int64_t copied;       /* Number of entries copied. */
	int64_t bytes;        /* Total size of the copied entries. */
	int64_t recovered;    /* 1 if this repair closed the ledger. */
	int64_t entry;        /* An entry that could not be read, or -1. */
	char bookie[256];     /* A bookie on which a write failed, or "". */
	char unsearched[256]; /* A bookie that could not be searched, or "". */
	/* A recovery failed, and too many bookies are in limbo to find the end
	 * of the ledger. */
	bool end_is_unknown;
	/* The status BK_ENOSPACE refers to the bookies, not to the metadata store. */
	bool lacks_space;
	/* The ledger was intact, but could not be given options.copies copies. */
	bool raise_failed;
	/* The ledger is intact, but the attempt to spread it has not succeeded. */
	bool spread_failed;
	/* The status is BK_ETIMEOUT, because options->postpones has left work undone. */
	bool is_postponed;
	/* A slow bookie from which a check read no sample, or "". */
	char unsampled[256];
	/* A bookie that the latest replica check was not permitted to access,
	 * if any. */
	struct refusal refusal;
	const struct ledger_repair
	    *running; /* NULL once the repair has ended. */
};

/*
 * Repair a ledger, blocking. The under-replication tree must already exist;
 * bk_underrep_open() creates it. Any member of `events` may be NULL. Fragments that
 * were repaired stay repaired even after a failure. A cancelled repair releases its
 * lock. The status is:
 *
 * - BK_OK: the ledger is fully replicated or deleted, and its mark is removed
 * - BK_EHELD: another process is repairing it
 * - BK_ENOTENOUGH: there is no spare bookie
 * - BK_ENOSPACE: no bookie has space for the missing replicas
 * - BK_ENOENTRY, BK_EDIGEST: result->entry has no intact replica
 * - BK_EUNREACHABLE, BK_ETIMEOUT, BK_EIO: replicas cannot be read now
 * - BK_ENOTCLOSED: a bookie misses or refuses the entries of a running writer
 *   or, with result->raise_failed, a writer that may be running keeps it open
 * - BK_EINVAL: options->copies exceeds the write quorum of a striped ledger
 * - BK_ESESSION: the lock was lost
 * - any other error of the metadata store or of ledger recovery
 */
enum bk_status ledger_repair_run(struct bk_client *c, int64_t ledger_id,
    const struct ledger_repair_options *options,
    const struct ledger_repair_events *events, void *arg,
    struct ledger_repair_result *result);
/* Return the repaired fraction of the faulty fragments, from 0 to 1, and set
 * *bytes to the number of bytes copied. `r` is result->running. */
double ledger_repair_progress(const struct ledger_repair *r, int64_t *bytes);

#endif
