/*
 * sieve.h - searches the batches of read responses on all processors.
 *
 * A sieve is a test for payloads, together with the threads that apply it. A job
 * verifies, decompresses and decrypts the batches of one response, and keeps only
 * the entries that match. At anything unusual, such as damage or a missing key, it
 * just stops. The reader then takes its ordinary path, which handles the cause.
 *
 * With a counter, a job counts the matches instead of keeping them. A run of consecutive
 * entries then has one result, whose counts the application accepts or refuses as a whole.
 *
 * Only the thread of the event loop may call these functions.
 */
#ifndef BK_SIEVE_H
#define BK_SIEVE_H

#include "client/ledger/reader/reader.h"

struct bk_sieve_ops {
	/* Return a copy of the state for another thread, or NULL. */
	void *(*copy)(const void *state);
	void (*free)(void *state);
	/* `text` holds consecutive payloads. Return an offset such that no payload that
	 * ends before it matches. 0 is always correct. */
	size_t (*skip)(void *state, struct bk_bytes text);
	enum bk_match (*test)(void *state, struct bk_bytes payload);
};

struct bk_sieve_counter {
	/* Add the match that ops->test() has just seen to *counts, which is NULL at first.
	 * Return false if the entry must be delivered instead. */
	bool (*count)(void *state, void **counts, const struct bk_read_entry *e,
	    const char *log);
	/* Return about how many bytes the counts take. */
	size_t (*size)(const void *counts);
	void (*free)(void *counts);
	/* All entries of a run have a time from `since` up to but excluding `until`. */
	int64_t since, until;
};

/* With a NULL `loop`, no threads are used. The caller keeps `state`. Return NULL if
 * out of memory. */
struct bk_sieve *bk_sieve_new(struct bk_loop *loop,
    const struct bk_sieve_ops *ops, void *state);
/* Let the jobs of all reads that have a `total` count their matches. */
void bk_sieve_set_counter(struct bk_sieve *s,
    const struct bk_sieve_counter *counter);
/* All reads that use the sieve must have ended. Accepts NULL. */
void bk_sieve_free(struct bk_sieve *s);
/* Return the number of entries that reads with this sieve have passed. */
int64_t bk_sieve_progress(const struct bk_sieve *s);
/* Return the number of threads that the sieve may use: 0 on one processor, or for NULL. */
size_t bk_sieve_threads(const struct bk_sieve *s);

/* The declarations below are for the reader. */

enum bk_match bk_sieve_test(struct bk_sieve *s, struct bk_bytes payload);
void bk_sieve_add_progress(struct bk_sieve *s, int64_t entries);
/* Return how many jobs keep all threads busy. */
size_t bk_sieve_width(const struct bk_sieve *s);

struct bk_sieve_input {
	struct bk_bytes batches;
	int64_t first, last; /* The entries to search. */
	struct bk_digester digester;
	const struct bk_keyring *keyring; /* May be NULL. */
	int64_t encrypted_for;
	/* The job pauses after the batch at which its results reach this size. */
	size_t result_bytes;
	/* Many more jobs are likely, so even a small one is worth a thread. */
	bool is_scan;
	const struct bk_sieve_total *total; /* If NULL, nothing is counted. */
	/* Other responses may overlap any batch, so each needs its own counts. */
	bool is_striped;
	/* Called when a thread has finished the job. */
	void (*ready)(void *arg);
	void *arg;
};

/* Create a job, and pass it to a thread if it is large enough. Return NULL if out of
 * memory. */
struct bk_sieve_job *bk_sieve_job_new(struct bk_sieve *s,
    const struct bk_sieve_input *in);
bool bk_sieve_job_is_running(const struct bk_sieve_job *job);
/* Set *e, except for its bookie, to what the reader delivers for `entry_id`. It is valid
 * until the next call. Return false if the job has no result for the entry. The job must
 * not be running, and the ids must ascend. Counts are a result only if all their entries
 * are from `entry_id` to `last`, and `total`, which may be NULL, has accepted them. */
bool bk_sieve_job_get(struct bk_sieve_job *job, int64_t entry_id, int64_t last,
    const struct bk_sieve_total *total, struct bk_read_entry *e);
/* Free a job, which may be NULL. A running job takes over *memory, the allocation that
 * holds its batches, and sets it to NULL. */
void bk_sieve_job_free(struct bk_sieve_job *job, uint8_t **memory);

#endif
