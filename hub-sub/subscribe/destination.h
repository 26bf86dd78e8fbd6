/* destination.h - what a session needs from the code that prints or processes messages. */
#ifndef SUB_DESTINATION_H
#define SUB_DESTINATION_H

#include "base/id_set.h"
#include "hub-sub/subscribe/topic.h"

struct destination;
struct session;

/* The restrictions that a destination puts on the messages of --shared. */
struct destination_limits {
	bool paused; /* the destination takes no message now */
	/* The hubs may assign this many further messages, or UINT32_MAX for any number. */
	uint32_t wanted;
	struct bk_hub_choice choice;
	bool
	    exclusive; /* a message runs alone, so the assigned ones must wait */
};

struct destination_ops {
	/* Accept a message, which is valid only during the call. Return false
	 * to pause delivery from this topic; call topic_resume() later to
	 * continue. */
	bool (*take)(struct destination *d, struct topic *t,
	    const struct bk_hub_response *delivery);
	/* Fast path: accept messages that consist of only a body, with
	 * consecutive ids starting at `first`. Return how many were accepted;
	 * the first remaining message is passed to take(). May be NULL. */
	size_t (*take_bodies)(struct destination *d, struct topic *t,
	    uint64_t first, const struct bk_bytes *bodies, size_t n);
	/*
	 * Report that no more messages will arrive. The implementation must
	 * call session_close() once no message is pending. If `all` is true, it
	 * must first process every message that it has accepted, however long
	 * that takes. If hub-sub is interrupted meanwhile, finish() is called
	 * again with `all` false.
	 */
	void (*finish)(struct destination *d, bool all);
	/* Return true if a message is being processed, or is next in line. */
	bool (*is_busy)(const struct destination *d);
	/* Called when an operator's pause begins or ends; see topic_is_halted(). */
	void (*pause_changed)(struct destination *d, struct topic *t);
	void (*free)(struct destination *d);

	/* The remaining operations may be NULL. */

	/* Return the current limits. Call session_wake() after lifting one. */
	struct destination_limits (*limits)(const struct destination *d);
	/* End the retry delays of these messages, which an operator has made due or
	 * skipped. The call must not send requests. */
	void (*wake)(struct destination *d, const struct topic *t,
	    const struct bk_id_set *ids);
	/* Called at the first signal, before finish(). */
	void (*stopping)(struct destination *d);
	/* Called before the subscriptions are closed, which is the last chance to
	 * report on unfinished messages. */
	void (*closing)(struct destination *d);
};

struct destination {
	const struct destination_ops *ops;
	struct session *session;
	size_t queued; /* the value last given to destination_set_queued() */
};

/* Report how many bytes of messages wait in a destination. The hub client applies
 * backpressure by the total of a session's destinations. */
void destination_set_queued(struct destination *d, size_t bytes);

#endif
