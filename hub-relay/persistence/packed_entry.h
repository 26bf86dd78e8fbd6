/*
 * packed_entry.h - the packed form (versions 3 and 4) of a log entry; see bk-disk(5).
 *
 * The fields around the bodies of consecutive messages are small, but they
 * would double the size of a compressed entry and the time to compress it. A
 * packed entry stores them once for each run of messages.
 *
 * The hub indexes and delivers a run as a whole. It unpacks the entry only if
 * another reader needs it. A packed entry is padded with zeros to its unpacked
 * size, because the hub derives from a ledger's length how many message ids were
 * lost with it, and how much of it is no longer needed.
 */
#ifndef HUB_PACKED_ENTRY_H
#define HUB_PACKED_ENTRY_H

#include "hub-relay/persistence/message_record.h"
#include "wire/hedwig/hedwig_delivery.h"

/* The messages that follow a REC_MSG and fit its template. */
struct message_run {
	size_t n;
	size_t unpacked; /* the total size of their records */
	struct bk_bytes bodies[MESSAGE_TEMPLATE_USES];
};

/* Add a message to a run, which must have fewer than t->left of them. */
static inline void
message_run_add(struct message_run *run, const struct message_template *t,
    struct bk_bytes body)
{
	run->bodies[run->n++] = body;
	run->unpacked += message_template_record_size(t, body.len);
}

/* Append a run that is not empty to `out`, directly after its REC_MSG. Return how much
 * padding the entry needs for it. */
size_t message_run_put(const struct message_run *run, struct bk_buf *out);

/* If *payload is a packed entry, point it to an unpacked copy of the same length. Set
 * *copy to the allocation that the caller must free, or to NULL. A malformed entry
 * stays packed, so that entry_open() reports it. */
void entry_unpack(struct bk_bytes *payload, uint8_t **copy);

/* A REC_MSG of a packed entry, together with the run that follows it. */
struct stored_run {
	struct bk_hub_message first;
	size_t n; /* the number of messages, including the first */
	struct bk_bytes bodies[BK_HUB_RUN_MAX];
	size_t trailer; /* the size of the fields after the body in a Message */
	size_t id_at;   /* the offset of the message id in those fields */
	size_t bytes;   /* the total size of the encoded Messages */
	struct record
	    *records; /* the result of stored_run_records(), or NULL */
};

/* If a run follows the message `m`, which `e` has just decoded, decode it into `run`,
 * set m->run and return true. The caller must then call record_drop_run(). A
 * malformed run is left for entry_next() to report. */
bool entry_take_run(struct entry_reader *e, struct record *m,
    struct stored_run *run);
/* Return the m->run->n messages of a run as records like those of
 * entry_next_messages(). They are valid until record_drop_run(). */
const struct record *stored_run_records(const struct record *m);
/* Free the records that stored_run_records() built for `m`, if any. */
void record_drop_run(const struct record *m);

/* Return the total encoded size of `n` Messages of a run, starting at index `at`. */
size_t stored_run_bytes(const struct stored_run *run, size_t at, size_t n);

/* Return the id of the last message that a REC_MSG stands for. */
static inline uint64_t
record_last_id(const struct record *m)
{
	return (m->run != NULL ? m->id + m->run->n - 1 : m->id);
}

#endif
