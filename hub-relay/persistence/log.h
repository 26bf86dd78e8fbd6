/*
 * log.h - a shard's log: records go in, grouped into entries of a chain of
 * ledgers, and are told of in order once they are stored; entries are read
 * back by their place.
 *
 * Records are gathered while an entry is on its way: one leaves when none is,
 * or when LOG_ENTRY_SIZE bytes are there; at most LOG_IN_FLIGHT_MAX are on their way. No
 * timer. A ledger is in the shard's node before its first entry is sent. It
 * rolls at LOG_LEDGER_SIZE bytes, or with the next record at LOG_LEDGER_AGE if it has a 32nd
 * of them; while the store is away it goes on. After any failure the log is over:
 * what was not confirmed is unknown, and the shard has to be taken again.
 *
 * The snapshot's place is the caller's to set, by claim_change().
 */
#ifndef HUB_LOG_H
#define HUB_LOG_H

#include "client/core/client.h"
#include "hub-relay/persistence/claim.h"

#define LOG_ENTRY_SIZE 65536
#define LOG_IN_FLIGHT_MAX 4
#define LOG_LEDGER_SIZE (32 << 20)
#define LOG_LEDGER_AGE (600 * BK_SECOND)

/* The result of reading an entry that was given up with --lose-entries, or whose
 * ledger was deleted while the shard still needed it. */
#define LOG_LOST BK_EDAMAGE

struct log;
struct cache;

/* One entry as it is stored, shared by reference. */
struct log_entry {
	struct bk_shard_place place;
	struct bk_bytes payload; /* record.h */
	int64_t since; /* of one of ours: its first record was put, env's ns */
	/* In a replay, nonzero for a run of lost entries that ends at place: an upper
	 * bound of their size in bytes. The payload is then empty. */
	uint64_t lost;
};

struct log_events {
	/* Records up to and including ticket are stored, the last of them in
	 * this entry; once for each entry, in order. */
	void (
	    *stored)(void *arg, uint64_t ticket, const struct log_entry *entry);
	/* log_full() was true and is not any more. */
	void (*drained)(void *arg);
	/* It is over. EFENCED: the shard has another owner; ECLOSED: somebody
	 * closed its ledger, who may be that. */
	void (*failed)(void *arg, enum bk_status status);
};

/* The log of a shard that was claimed; claim and cache stay the caller's.
 * events are copied. NULL when out of memory. */
struct log *log_new(struct bk_client *c, struct claim *claim,
    struct cache *cache, const struct log_events *events, void *arg);
/* Crash-like; no callbacks after. Before the claim is freed. NULL is fine. */
void log_free(struct log *l);
struct bk_env *log_env(const struct log *l);
/* Roll at another size. */
void log_roll_at(struct log *l, size_t bytes);

/* Recover the last ledger, then hand over every entry from the snapshot's
 * place, or the beginning, to the end in order. To be done first. An entry that
 * cannot be read is an error unless it is lost (LOG_LOST). */
typedef void log_entry_cb(void *arg, const struct log_entry *entry);
void log_replay(struct log *l, log_entry_cb *each, bk_done_cb *done, void *arg);
/* Replay from any position. Ledgers that were reclaimed or replaced by a copy
 * are reported as lost. */
void log_replay_from(struct log *l, struct bk_shard_place from,
    log_entry_cb *each, bk_done_cb *done, void *arg);

/* Put a record: append it to log_out() with record_put(), then log_put(), which
 * returns its ticket, ascending by one from 1. What was put in one turn of the
 * loop leaves together as far as it fits. A record is at most BK_HUB_FRAME_MAX
 * bytes. */
struct bk_buf *log_out(struct log *l);
uint64_t log_put(struct log *l);
/* End the entry being gathered: the next record begins another one. */
void log_end_entry(struct log *l);
uint64_t log_tickets(const struct log *l); /* put in all */
uint64_t log_stored(const struct log *l);  /* stored in all */
/* More is gathered than should be: stop reading from publishers. */
bool log_full(const struct log *l);
/* Whether bookies would take what is put, by their list: enough are writable for
 * a new ledger, or the open one keeps its ack quorum. */
bool log_is_writable(const struct log *l);

/* Read an entry that is stored: from the cache, or from the bookies. The entry
 * lives until the callback returns; ENOENTRY: its ledger was dropped. Never
 * calls back inside the call. NULL when out of memory; else a handle to cancel
 * with, gone with the callback. With ENOENTRY and LOG_LOST the entry has only a
 * place: the last position to which that result is known to apply. */
struct log_read;
typedef void log_read_cb(void *arg, enum bk_status status,
    const struct log_entry *entry);
struct log_read *log_read(struct log *l, struct bk_shard_place place,
    log_read_cb *cb, void *arg);
/* NULL is fine. */
void log_read_cancel(struct log_read *r);
/* The next position to read after place in a sequential scan. */
struct bk_shard_place log_next_pos(const struct log *l,
    struct bk_shard_place place);
/* Describe the last failed read or replay: the ledger, the reason and the remedy.
 * Empty if none has failed. */
const char *log_error(const struct log *l);
/* Whether a failed read or replay needs an operator rather than a retry. */
bool log_is_damage(enum bk_status status);

/* Wait for what was put, then close the ledger. Nothing is put after that. cb
 * gets what failed() would have got. */
void log_close(struct log *l, bk_done_cb *cb, void *arg);

/* Entries read or written lately, of all shards, at most so many bytes. */
struct cache *cache_new(size_t bytes);
void cache_resize(struct cache *c, size_t bytes);
void cache_free(struct cache *c);

#endif
