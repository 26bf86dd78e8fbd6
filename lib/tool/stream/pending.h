/* pending.h - items on their way, in the order of the input. */
#ifndef BK_PENDING_H
#define BK_PENDING_H

#include "tool/stream/input.h"

struct bk_pending_item {
	int64_t ledger_id; /* of entries */
	int64_t id;        /* the entry's, or the message's once it is stored */
	size_t source;
	uint64_t number;
	size_t len; /* of the payload */
	bool ended;
	bool stored; /* also if others before it are not */
};

struct bk_pending;

/* keep: the payloads too. NULL when out of memory. */
struct bk_pending *bk_pending_new(bool keep);
void bk_pending_free(struct bk_pending *p);
/* 0, or -1 when out of memory. */
int bk_pending_push(struct bk_pending *p, const struct bk_input_item *item,
    int64_t ledger_id, int64_t id);
/* The oldest one, or NULL; its payload, if they are kept. Valid until the next
 * push. */
struct bk_pending_item *bk_pending_first(const struct bk_pending *p);
struct bk_bytes bk_pending_payload(const struct bk_pending *p);
void bk_pending_pop(struct bk_pending *p);
/* The nth that was pushed, from 0; it must not be popped. */
struct bk_pending_item *bk_pending_at(const struct bk_pending *p, uint64_t n);
/* How many were pushed, and popped. */
uint64_t bk_pending_pushed(const struct bk_pending *p);
uint64_t bk_pending_popped(const struct bk_pending *p);

#endif
