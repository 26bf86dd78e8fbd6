/*
 * interest.h - the topics of a shard that another region wants, by name: they need
 * not exist here yet.
 */
#ifndef HUB_INTEREST_H
#define HUB_INTEREST_H

#include "base/buf.h"

struct interest;

/* key: 16 random bytes. *taken, kept by reference, is kept up to date with the bytes
 * that this takes, as one of several. NULL when out of memory. */
struct interest *interest_new(const uint8_t key[16], size_t *taken);
void interest_free(struct interest *in);
/* Want a topic; of its messages those up to id sent are there already. 0, or -1
 * when out of memory. */
int interest_add(struct interest *in, struct bk_bytes topic, uint64_t sent);
void interest_remove(struct interest *in, struct bk_bytes topic);
/* The id of its last message that was sent, to be changed in place; NULL: it is
 * not wanted. Valid until the next add or remove. */
uint64_t *interest_find(const struct interest *in, struct bk_bytes topic);

#endif
