/*
 * holder.h - keeps track of the messages that the hubs have assigned to a worker, and
 * tells the hubs how many more they may assign.
 *
 * The holder's owner gets at most `capacity` unfinished messages of all topics together.
 * Each hub may assign a whole window (its credit), so with several hubs more can arrive.
 * An excess message is queued briefly, and is then returned to its hub for other workers.
 * That hub is suspended until the owner has capacity again. Suspended hubs are resumed in
 * turn, so that none starves.
 *
 * With an order of topics, the hubs do not take turns. The owner gets the most urgent
 * queued message, and only once no other hub may be about to assign a more urgent one.
 *
 * A `topic` is the owner's object for one subscription.
 */
#ifndef BK_HOLDER_H
#define BK_HOLDER_H

#include "client/hub/hub_consumer.h"

struct bk_holder;

struct bk_holder_limits {
	uint32_t window, capacity;
	/* The hubs may assign this many further messages, or UINT32_MAX for any number. */
	uint32_t wanted;
	struct bk_hub_choice choice;
	bool is_paused; /* The owner takes no message now. */
	bool is_ending; /* It will take none again. */
};

struct bk_holder_ops {
	/* Return the current limits. Call bk_holder_wake() after they change. */
	struct bk_holder_limits (*limits)(void *owner);
	void (*out_of_memory)(void *owner);
	/* Accept a message, or return false to give it back to the hub. */
	bool (*take)(void *topic, const struct bk_hub_response *delivery);
	/* Return a topic's subscription, or NULL if that has ended. */
	struct bk_hub_sub *(*sub)(const void *topic);
	/* Return a topic's reference count. The owner must keep the topic until it is 0. */
	unsigned *(*references)(void *topic);
};

/* Return NULL if out of memory. `ops` must outlive the holder. */
struct bk_holder *bk_holder_new(struct bk_loop *loop, struct bk_hub *hub,
    const struct bk_holder_ops *ops, void *owner);
/* Free a holder, which may be NULL, before its topics. */
void bk_holder_free(struct bk_holder *h);
/* Prefer the topics that come first in `order`, which may be empty; see bk_hub_set_order(). */
void bk_holder_set_order(struct bk_holder *h, struct bk_bytes order);
/* Apply the limits, either now or at the end of this loop iteration. */
void bk_holder_update(struct bk_holder *h);
void bk_holder_wake(struct bk_holder *h);

/* Handle the hub client's callbacks message(), holding() and kept(). */
void bk_holder_receive(struct bk_holder *h, void *topic,
    const struct bk_hub_response *delivery);
int bk_holder_list(const struct bk_holder *h, void *topic, struct bk_buf *list);
void bk_holder_keep(struct bk_holder *h, const void *topic,
    struct bk_bytes ids);

/* Return the number of unfinished messages that the owner has taken. */
uint32_t bk_holder_count(const struct bk_holder *h);
/* Return false if a message is not assigned to this worker, for example because the hub
 * did not keep it over a reconnect. */
bool bk_holder_has(const struct bk_holder *h, const void *topic, uint64_t id);
/* Report the last outcome of a message that the owner has taken. */
void bk_holder_conclude(struct bk_holder *h, const void *topic,
    const struct bk_hub_outcome *o);
/* Return for how many nanoseconds the owner has had a message. */
int64_t bk_holder_age(const struct bk_holder *h, const void *topic,
    uint64_t id);
/* Acknowledge a message, and those of its topic that the owner took before it. */
void bk_holder_acknowledge(struct bk_holder *h, const void *topic, uint64_t id);

#endif
