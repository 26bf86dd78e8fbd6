/*
 * store_tidy.h - chores of the store: merges, counts, compactions. One at a
 * time, on the writer thread, behind flushes. What the files of the chores
 * share; nothing else includes this.
 */
#ifndef BOOKIE_STORE_TIDY_H
#define BOOKIE_STORE_TIDY_H

#include "bk-bookied/jobs/usage.h"
#include "bk-bookied/store/store_impl.h"
#include "bk-bookied/table/gone.h"

struct compacting;

struct store_tidy {
	struct store *s;
	bool is_busy; /* with a chore */
	/* Merging. */
	uint32_t bad_high; /* files up to here are not merged, one of them being
	                       damaged, until the next start */
	/* Counting, and removing what nothing needs. */
	struct bk_timer *count;
	int64_t count_pause; /* ns until the next one */
	bool count_asked, count_due;
	int count_error; /* errno of the last one; 0: it went well */
	/* Compaction. */
	struct bk_timer *compact; /* for the next step, or the end of a pause */
	struct usage usage;       /* as counted last, less what was compacted */
	uint64_t rate;            /* bytes a second; 0: any */
	int64_t paused_until;
	int64_t retry_at;   /* after a failure */
	uint32_t number;    /* set apart for the next log; 0: none */
	uint32_t *bad_logs; /* damaged: left as they are until the next start */
	size_t nbad_logs;
	bool is_ordered;               /* somebody asked for it */
	struct compacting *compacting; /* NULL: none is under way */
	struct store_compaction figures;
};

/* One piece of work; what it needs stays as it was when it began. First in what
 * is made of it. */
struct chore {
	struct bk_job job;
	struct store *s;
	struct fileset *set;
	struct gone_table gone;
	bool is_partial; /* something was removed that is not durable yet */
	int error;       /* errno; 0: done */
};

/* Fill a chore, zeroed before; -1 when out of memory. */
int chore_init(struct chore *c, struct store *s,
    void (*run)(struct bk_job *job), void (*done)(struct bk_job *job));
void chore_fini(struct chore *c);
/* Give it to the writer thread. -1 with errno set. */
int chore_start(struct chore *c);
/* It came back; others may begin. */
void chore_end(struct chore *c);
/* What long work calls now and then, its chore's store for arg. */
bool chore_pause(void *arg);

/* Begin what there is to do of a kind, unless a chore is under way. */
bool tidy_merge(struct store *s);
bool tidy_count(struct store *s);
bool tidy_compact(struct store *s);
/* Begin whatever there is to do. */
void tidy_next(struct store *s);
/* Timer of the compaction; and the end of what it has. */
void tidy_compact_due(void *arg);
void tidy_compact_free(struct store_tidy *t);
/* Remove logs, of which nothing is needed. */
bool tidy_drop(struct store *s, const uint32_t *logs, size_t n);

#endif
