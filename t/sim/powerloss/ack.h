/*
 * ack.h - the acknowledgements that a recorded program has sent. Each must
 * survive any power failure after its position in the recording.
 */
#ifndef T_POWERLOSS_ACK_H
#define T_POWERLOSS_ACK_H

#include <stddef.h>
#include <stdint.h>

struct ack {
	enum {
		/* The entry with the entry id `id` is stored. */
		ACK_ENTRY,
		ACK_FENCE, /* The ledger is fenced. */
		ACK_LAC,   /* The explicit LAC is at least id. */
	} kind;
	int64_t ledger_id;
	int64_t id;
	/* Size of the recording in bytes when the acknowledgement arrived. */
	size_t at;
};

struct acks {
	struct ack *list;
	size_t n, capacity;
};

void acks_add(struct acks *p, const struct ack *ack);
/* Return the current size of a recording in bytes. */
size_t recording_size(const char *path);

#endif
