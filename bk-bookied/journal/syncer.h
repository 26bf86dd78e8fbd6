/*
 * syncer.h - writes and syncs journal batches, one at a time and in order.
 *
 * A background thread does this, or the event loop thread itself when that is
 * faster. The event loop offers its open batch at the end of each iteration.
 * The background thread takes the batch when it is idle; until then, the event
 * loop may take it back and append more records.
 */
#ifndef BOOKIE_SYNCER_H
#define BOOKIE_SYNCER_H

#include "base/hist.h"
#include "bk-bookied/journal/batch.h"

#include <bsd/sys/queue.h>
#include <stddef.h>
#include <stdint.h>

struct manifest;
struct segment;
struct syncer;

/* A batch buffer and the location to which it will be written. */
struct slot {
	STAILQ_ENTRY(slot) link;
	struct batch batch;
	struct segment *segment; /* Must stay open until the batch is synced. */
	uint64_t number;
	uint64_t offset;
	uint8_t *bytes; /* A buffer of BATCH_MAX bytes. */
};

/*
 * Start the syncer thread. Return NULL with errno set on failure.
 *
 * - `gap` is the minimum time in ns between the starts of two syncs under load.
 * - `synced` is the last journal position that is already durable.
 * - done() is called on the syncer thread after each batch and after a failure.
 */
struct syncer *syncer_new(struct manifest *manifest, int64_t gap,
    uint64_t synced, void (*done)(void *arg), void *arg);
/* Write the queued batches and stop the thread. */
void syncer_stop(struct syncer *y);
void syncer_free(struct syncer *y);

/* Return an empty batch buffer. The syncer frees the buffer after writing the batch. */
struct slot *syncer_slot(struct syncer *y);
/* Free the batch buffers that are not in use. */
void syncer_trim(struct syncer *y);
/* Return the number of batches that are being filled or have yet to be
 * written. */
size_t syncer_waiting(struct syncer *y);

/* Queue a complete batch. Batches are written in the order of the calls. */
void syncer_push(struct syncer *y, struct slot *slot);
/* Offer a partly filled batch to the syncer thread, which writes it once no
 * complete batch is queued. Until then, syncer_take_back() can withdraw it. */
void syncer_offer(struct syncer *y, struct slot *slot);
/* Withdraw the offered batch. Return false if the thread has already taken
 * it. */
bool syncer_take_back(struct syncer *y, struct slot *slot);
/* Write and sync the batch on the calling thread, provided that the syncer is
 * idle and recent syncs were fast. Return false if the batch was not written
 * and the caller still owns it. */
bool syncer_write_now(struct syncer *y, struct slot *slot);

/* Return the number of the last durable batch. Any thread may call this. */
uint64_t syncer_synced(const struct syncer *y);
/* Return a description of the fatal error that stopped all writing, or NULL. */
const char *syncer_error(struct syncer *y);
/* Return whether a write is waiting for disk space. */
bool syncer_full(struct syncer *y);
/* Return whether a batch is waiting for a flush, because its segment is lost. */
bool syncer_awaits_flush(struct syncer *y);
/* Report that the records up to `position` are durable in entry logs. */
void syncer_set_flushed(struct syncer *y, uint64_t position);
/* Return the monotonic time at which the thread began to write the current
 * batch, or 0 if it is not writing. */
int64_t syncer_writing_since(struct syncer *y);
/* Copy the histogram of write and sync times per batch, in nanoseconds. */
void syncer_latency(struct syncer *y, struct bk_hist *times);
/* Return bk_recent_times_min() of those times. */
int64_t syncer_recent_time(struct syncer *y);

#endif
