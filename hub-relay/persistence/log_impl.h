/* log_impl.h - the inside of a log, for the files log*.c. */
#ifndef HUB_LOG_IMPL_H
#define HUB_LOG_IMPL_H

#include "base/pin.h"
#include "client/ledger/reader.h"
#include "client/ledger/recover.h"
#include "client/ledger/writer.h"
#include "hub-relay/persistence/cache.h"
#include "hub-relay/persistence/log.h"

/* A ledger of ours that is open (log_ledger.c). */
struct log_ledger {
	LIST_ENTRY(log_ledger) link; /* while it is closing */
	struct log *log;             /* NULL: gone before it was created */
	struct bk_writer *writer;
	enum {
		LEDGER_CREATING,
		LEDGER_ADDING, /* to the shard's node */
		LEDGER_READY,
		LEDGER_CLOSING,
	} state;
	uint32_t number;
	int64_t since; /* its first entry was sent; 0: none was */
	size_t bytes;
};

struct replay;
struct source;
STAILQ_HEAD(entry_queue, cached_entry);
TAILQ_HEAD(read_queue, log_read);

struct log {
	struct bk_client *client;
	struct claim *claim;
	struct cache *cache;
	struct log_events events;
	void *arg;
	uint32_t shard;
	size_t ledger_size;

	/* Records being gathered, behind room for the head of an entry. */
	struct bk_buf out;
	uint32_t nrecords;
	int64_t since; /* the first of them was put */
	uint64_t tickets, stored;

	struct entry_queue waiting; /* entries that are whole */
	size_t waiting_bytes;
	struct entry_queue sent; /* in the present ledger */
	unsigned nsent;
	bool was_full;

	struct log_ledger *current, *next;
	LIST_HEAD(, log_ledger) closing;
	int64_t create_after; /* the last try to create one failed */

	struct replay *replay;
	LIST_HEAD(, source) sources; /* log_read.c */
	uint64_t nreads;             /* ever */
	struct read_queue completed; /* reads that are to be told */
	char error[128];             /* see log_error() */

	struct bk_timer *wake_timer; /* log_wake() */
	bool armed;
	enum bk_status status; /* not BK_OK: it is over */
	bool end_reported;
	bk_done_cb *closed; /* asked for */
	void *closed_arg;
	struct bk_pins pins; /* callbacks in progress */
};

/* log.c */
/* Have what is due done at the end of this turn. */
void log_wake(struct log *l);
/* It is over; the user is told from the loop. */
void log_fail(struct log *l, enum bk_status status);

/* log_ledger.c */
/* The ledger for the next entry, or NULL: there is none yet, or entries of the
 * one before must be stored first. */
struct log_ledger *log_ledger(struct log *l);
/* Close what is open, without waiting: log_ledgers_open() tells. */
void log_ledgers_close(struct log *l);
bool log_ledgers_open(const struct log *l);
void log_ledgers_free(struct log *l);
/* Entries of the present ledger up to this one are stored. */
void log_acked(struct log *l, int64_t last_entry);

/* log_damage.c */
/* Return the last entry of the given-up run that contains entry, or -1. The lost
 * end of a ledger extends to UINT32_MAX. */
int64_t log_lost_through(const struct bk_reader *reader, int64_t entry);
/* Set the text that log_error() returns. */
void log_set_error(struct log *l, int64_t ledger_id, enum bk_status status);

/* log_replay.c */
void log_replay_free(struct log *l);

/* log_read.c */
void log_reads_complete(struct log *l);
void log_reads_free(struct log *l);

#endif
