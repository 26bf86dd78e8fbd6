/*
 * interest.h - the set of a shard's topics that a remote region wants.
 *
 * Topics are identified by name, because they need not exist in this region
 * yet.
 */
#ifndef HUB_INTEREST_H
#define HUB_INTEREST_H

#include "base/buf.h"

struct interest;

/* Create an empty set. `key` is a random hash key. The set adds its memory use to the
 * counter *taken. Several sets may share that counter, and it must outlive them. */
struct interest *interest_new(const uint8_t key[16], size_t *taken);
void interest_free(struct interest *in);
/* Add a topic. `sent` is the id of its last message that the remote region already has. */
void interest_add(struct interest *in, struct bk_bytes topic, uint64_t sent);
void interest_remove(struct interest *in, struct bk_bytes topic);
/* Return a pointer to the id of the topic's last sent message, which the caller
 * may update, or NULL if the topic is not wanted. The pointer is valid until
 * the next addition or removal. */
uint64_t *interest_find(const struct interest *in, struct bk_bytes topic);

#endif
