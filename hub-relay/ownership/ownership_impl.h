/*
 * ownership_impl.h - the private state of shard ownership, shared by these
 * files:
 *   ownership.c  decides which shards to acquire or release
 *   watch.c      reads and watches the shards' nodes
 *   acquire.c    acquires and releases one shard
 *   register.c   registers the hub in the list of hubs
 *   monitor.c    runs the periodic health checks
 *   owner_map.c  reports the owners of shards
 */
#ifndef HUB_OWNERSHIP_IMPL_H
#define HUB_OWNERSHIP_IMPL_H

#include "base/pin.h"
#include "hub-relay/ownership/ownership.h"
#include "hub-relay/ownership/peers.h"
#include "tool/report/log_ratelimit.h"

enum slot_state {
	SLOT_UNREAD, /* the shard's node has not been read yet */
	SLOT_OTHER,  /* owned by another hub or by none; see slot.owner */
	SLOT_TAKING, /* this hub is trying to claim the shard */
	SLOT_OPENING,
	SLOT_OURS,
	SLOT_LEAVING,
};

/* This hub's view of one shard. */
struct slot {
	struct ownership *ownership;
	enum slot_state state;
	/* The owner and epoch in the shard's node, as last read or written. */
	char owner[BK_HUB_ID + 1]; /* "" if there is no owner */
	uint64_t epoch;
	bool reading;
	bool again; /* the node changed during the current read */
	bool watched;
	bool sets_watch; /* the current read sets a watch */

	struct claim *claim; /* set until the shard takes it over */
	struct shard *shard;
	/* Previous owner that has yet to be notified, or "". */
	char former[BK_HUB_ID + 1];
	char released_by[BK_HUB_ID + 1]; /* hub that last released the shard */
	/* When the shard became free (monotonic ns), or 0. */
	int64_t free_since;
	int64_t not_before; /* earliest retry after a failure */
	/* Earliest time to take it back from another hub. */
	int64_t retake_after;
	unsigned failures;   /* consecutive failures to acquire it */
	bool checked;        /* the initial check at startup is done */
	char error[160];     /* why the last attempt to open it failed */
	int64_t error_until; /* monotonic ns at which error expires */
};

struct ownership {
	struct hub *hub;
	const struct bk_tree *tree;
	struct bk_hub_info self;
	struct ownership_events events;
	void *arg;
	struct bk_hub_list *list;
	struct peers *peers;
	struct bk_timer *timer;
	size_t ntaking; /* shards being claimed or opened */
	size_t nunchecked;
	/* When the list of hubs last changed, in monotonic ns. */
	int64_t list_changed;
	int64_t balanced; /* time of the last rebalancing */
	/* When a shard last failed to open or to reach its bookies, or 0. */
	int64_t unable_since;
	int64_t leaving_since; /* start of the shutdown, in monotonic ns */
	/* Ticks without contact to any hub or the metadata store. */
	unsigned silence;
	unsigned read_only; /* consecutive ticks with a read-only shard */
	/* Ticks without contact to the metadata store. */
	unsigned store_silence;
	bool store_responded; /* the metadata store responded in this tick */
	bool list_known;
	bool registering;
	bool registered;
	bool unregistering;
	bool is_cut_off;
	bool read_only_logged;
	bool is_stalled; /* the writes of a shard have stalled */
	bool is_drained;
	bool second_batch_due; /* see ownership_balance() */
	bool is_warned;        /* check_address() has logged its warning */
	bool probing;
	/* Rate limit for errors about unreadable nodes. */
	struct bk_log_ratelimit unreadable;
	struct bk_pins pins; /* pending calls to the metadata store */
	bk_done_cb *left;    /* set by ownership_leave() */
	void *left_arg;
	char address[sizeof(((struct bk_hub_info *)0)->unix_path) + 8];
	struct slot slots[]; /* one per shard */
};

static inline uint32_t
slot_number(const struct slot *s)
{
	return ((uint32_t)(s - s->ownership->slots));
}

/* Pin o->pins before each call to the metadata store, and call this function
 * first in its callback. If it returns false, the ownership state was freed or
 * the store was closed, and the callback must return at once. */
static inline bool
ownership_end_call(struct ownership *o, enum bk_status status)
{
	return (bk_unpin(&o->pins, o) && status != BK_ECANCELED);
}

#define OWNERSHIP_TICK BK_SECOND
/* Silent ticks after which the hub considers itself cut off. */
#define CUT_OFF_TICKS 3

/* ownership.c */
/* Start acquiring a shard if it is free and this hub's delay for it has
 * passed. */
void slot_decide(struct slot *s);
void ownership_decide_all(struct ownership *o);
/* Restart a shard's takeover delay, because its owner has changed. */
void slot_changed(struct slot *s);
/* Mark a shard's initial check as done, and call ready() after the last
 * shard. */
void slot_mark_checked(struct slot *s);

/* Release shards that belong to other hubs, if a rebalancing is due. Call this
 * only just after the metadata store has responded, because no hub could
 * acquire them otherwise. */
void ownership_balance(struct ownership *o, int64_t now);
/* Call settled() for the shards of the hub owner, or for all shards if owner is
 * NULL. */
void ownership_notify_all(struct ownership *o, const char *owner);

/* Tell a shard's previous owner that it has lost the shard, if it is
 * connected. */
void notify_former_owner(struct slot *s);

/*
 * watch.c
 *
 * Read a shard's node and set a watch on it, and then call slot_decide().
 */
void slot_read(struct slot *s);
void slot_unwatch(struct slot *s);
/* Update a slot with the owner and epoch from the shard's node. */
void slot_set_owner(struct slot *s, const char *owner, uint64_t epoch);

/* acquire.c */
void slot_take(struct slot *s);
/* Remember why the shard cannot be served, for ownership_error(). */
void slot_set_error(struct slot *s, enum bk_status status, const char *text);
/* Stop serving a shard that another hub has taken. */
void slot_lose(struct slot *s);
/* Start the orderly release of a shard. */
void slot_release(struct slot *s);
/* Cancel a slot's watch, and free its claim and shard without releasing
 * them. */
void slot_drop(struct slot *s);

/* monitor.c */
void ownership_tick(void *arg);

/* register.c */
void ownership_register(struct ownership *o);
void ownership_unregister(struct ownership *o);

#endif
