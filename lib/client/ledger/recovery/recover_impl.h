/* recover_impl.h - the state of a ledger recovery, shared by recover*.c. */
#ifndef BK_RECOVER_IMPL_H
#define BK_RECOVER_IMPL_H

#include "client/core/add/add_pipeline.h"
#include "client/core/credentials.h"
#include "client/core/lac.h"
#include "client/ledger/recovery/recover.h"
#include "env/fiber.h"

#define BK_RECOVER_TICK (100 * BK_MS)

/* A request for one entry to one replica. */
struct bk_recover_request {
	struct bk_recover_fetch *fetch;
	int position;
	uint64_t ticket; /* handle of the pending request, or 0 */
};

/* The state of reading one entry from its replicas, to find out whether the
 * entry exists; see recover_read.c. */
struct bk_recover_fetch {
	struct bk_recovery *rec;
	int64_t entry_id;
	enum bk_verdict verdict;
	/* one request per replica, in the order in which the replicas are
	 * tried */
	struct bk_recover_request *requests;
	int tried;
	int responded;
	int positive;
	int negative;
	int damaged; /* number of replicas whose copy is damaged or lost */
	/* The entry, once a replica has returned it. Its payload points to
	 * `copy`, which is from malloc(). */
	struct bk_batch_entry entry;
	uint8_t *copy;
};

/* The batches of entries in one bookie's latest read response. They are kept so
 * that later entries need no request; see recover_batch.c. */
struct bk_recover_batches {
	/* the encoded batches; `reader` decodes the first of them */
	struct bk_buf bytes;
	struct bk_batch_reader reader;
	bool is_open;
};

struct bk_recovery {
	struct bk_client *c;
	int64_t ledger_id;
	const struct bk_password *password;
	/* see bk_recover_parked(); may be NULL */
	const struct bk_due_ledger *due;
	/* Metadata that saves the first read of a check, or NULL. */
	const struct bk_ledger_meta *known;
	bool lose;       /* accept data loss; see bk_recover_lossy() */
	bool stop;       /* see bk_recover_and_stop() */
	bool check_only; /* see bk_recover_check() */
	bool is_quiet;   /* see bk_recover_before_loss() */
	/* true once the bookies have agreed to the recovery, or need not be
	 * asked */
	bool permitted;
	bool is_last_attempt; /* see allows_last_attempt() */
	/* All bookies of the last confirmed entry report that they lack it. */
	bool lacks_last_entry;
	struct bk_event progress; /* see bk_recover_step() */
	/* periodic timer that detects slow replicas while reads are pending */
	struct bk_timer *ticker;
	struct bk_timer *grace;
	char missing[512]; /* see bk_recover_set_missing() */

	/* The remaining fields describe one attempt and are reset for the
	 * next. */
	enum bk_status failure; /* error that ends the attempt */
	struct bk_ledger_keys ledger;
	/* copy of the ledger metadata, taken when this attempt found or set the
	 * state IN_RECOVERY; it lists the bookies to fence and read. In the end
	 * it is the metadata of the closed ledger. */
	struct bk_ledger_meta meta;
	struct bk_lac_query *fence;
	struct bk_lac_result found;
	int64_t confirmed_lac;
	/* true if this attempt accepted data loss, so that the closed ledger
	 * may lack entries */
	bool lossy;

	struct bk_recover_fetch *ring; /* NULL once reading has ended */
	struct bk_recover_request *requests;
	struct bk_peer **peers; /* bookies of the last fragment */
	/* bit mask of failed or slow bookies, which are tried last */
	uint64_t silent;
	/* bit mask of the bookies that return only single entries, which have
	 * no timestamps, instead of batches */
	uint64_t plain;
	/* A bit for each ensemble position whose bookie last reported an entry missing. */
	uint64_t lacking;
	/* array with the batches of entries that each bookie returned last */
	struct bk_recover_batches *batches;
	/* entry id of the latest bulk read, which asks for an entry and those
	 * after it; -1 if there has been none */
	int64_t bulk_for;
	struct bk_zstd zstd;
	struct bk_buf scratch;
	int64_t head, next; /* entries in [head, next) are being read */
	/* expected size of an entry in bytes, used to limit how many entries
	 * are read ahead */
	size_t estimate;
	/* Id of an entry that is about to be declared absent, or -1. Enough
	 * replicas have reported it missing, but the remaining ones get a grace
	 * period to return it. */
	int64_t grace_for;
	bool grace_over;
	bool ticking;

	/* writes the recovered entries to an ack quorum */
	struct bk_pipeline pipeline;
	bool has_pipeline;
	/* ledger length in the header of the last recovered entry */
	int64_t length;
	/* True if that entry is part of an encrypted batch. `reference` is then
	 * the payload of the batch's further entries, and `time_ms` their time. */
	bool in_batch;
	uint8_t reference[BK_ENCRYPT_BATCH_HEADER];
	int64_t time_ms;
	/* ensemble changes made by this recovery, in entry order */
	struct bk_fragment *changed;
	size_t nchanged;
};

/* recover.c */
/* Wake the recovery from the event loop, because a read or an add has made
 * progress. */
void bk_recover_step(struct bk_recovery *rec);
/* Fail the current recovery attempt. Later, from the event loop, the recovery
 * starts again or reports the error. */
void bk_recover_fail(struct bk_recovery *rec, enum bk_status status);
/* Update the ledger's metadata, blocking, and store the result in rec->meta. */
enum bk_status bk_recover_update(struct bk_recovery *rec, bk_update_fn *decide);
const struct bk_fragment *bk_recover_last_fragment(
    const struct bk_recovery *rec);

/* recover_read.c */
int bk_recover_read_start(struct bk_recovery *rec);
void bk_recover_read_step(struct bk_recovery *rec);
void bk_recover_read_stop(struct bk_recovery *rec);
void bk_recover_on_tick(void *arg);
void bk_recover_grace_over(void *arg);

/* recover_batch.c */
/* Store the batches of a read response in *b, replacing its previous contents.
 * Return 0, or -1 if out of memory. */
int bk_recover_batches_set(struct bk_recovery *rec,
    struct bk_recover_batches *b, struct bk_bytes body);
/* Look for a valid copy of an entry in the batches that *b holds, and return
 * whether there is one. If so, *e describes the entry until the next call.
 * Batches that end before that entry are dropped. */
bool bk_recover_batches_find(struct bk_recovery *rec,
    struct bk_recover_batches *b, int64_t entry_id, struct bk_batch_entry *e);
void bk_recover_batches_fini(struct bk_recover_batches *b);

/* recover_add.c */
int bk_recover_add_start(struct bk_recovery *rec, int64_t first);
/* Replace the failed bookies of the ensemble, as far as spare bookies are
 * available. */
void bk_recover_replace_members(struct bk_recovery *rec);
void bk_recover_add_stop(struct bk_recovery *rec);

/* recover_missing.c */
/* Record for the error message that the bookies at these ensemble positions of `f`
 * have failed the latest step. This replaces any earlier record. */
void bk_recover_set_missing(struct bk_recovery *rec,
    const struct bk_fragment *f, uint64_t positions);
/* Log those bookies, if there are any. */
void bk_recover_report_missing(const struct bk_recovery *rec);

/* recover_close.c */
/* Close the ledger, with the length taken from the header of its last entry. If
 * the recovery has not yet seen that entry, read it first. The call blocks. */
enum bk_status bk_recover_close(struct bk_recovery *rec);

#endif
