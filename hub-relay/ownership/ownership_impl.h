/*
 * ownership_impl.h - the inside of ownership.h, for ownership.c (who is to have what), watch.c
 * (what the store says), acquire.c (becoming owner, and ceasing to be),
 * register.c (being listed), and monitor.c (once a second).
 */
#ifndef HUB_OWNERSHIP_IMPL_H
#define HUB_OWNERSHIP_IMPL_H

#include "hub-relay/ownership/ownership.h"
#include "hub-relay/ownership/peers.h"
#include "tool/report/complain.h"

enum slot_state {
	SLOT_UNREAD, /* its node has not been read yet */
	SLOT_OTHER,  /* not ours: owner tells whose, or nobody's */
	SLOT_TAKING, /* the node is being changed, if its owner has gone */
	SLOT_OPENING,
	SLOT_OURS,
	SLOT_LEAVING,
};

/* One shard as this hub sees it. */
struct slot {
	struct ownership *ownership;
	enum slot_state state;
	/* Its node as last read or written. */
	char owner[BK_HUB_ID + 1]; /* "": nobody */
	uint64_t epoch;
	bool reading;
	bool again; /* the node changed while it was read */
	bool watched;
	bool sets_watch; /* the read under way does */

	struct claim *claim; /* until the shard has it */
	struct shard *shard;
	char
	    former[BK_HUB_ID + 1]; /* who lost it to us and does not know; "" */
	char released_by[BK_HUB_ID + 1]; /* who gave it up last */
	int64_t free_since;   /* monotonic ns since when it may be taken; 0 */
	int64_t not_before;   /* the next try, after one that failed */
	int64_t retake_after; /* we do not take it back earlier */
	unsigned failures;    /* in a row */
	bool checked;         /* the first look at it is over */
	char error[160];      /* why the last attempt to open it failed */
	int64_t error_until;  /* monotonic ns at which that is out of date */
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
	struct slot *slots; /* region.nshards */
	size_t ntaking;     /* being taken or opened */
	size_t nunchecked;
	int64_t list_changed;  /* monotonic ns */
	int64_t balanced;      /* when shards were given away last */
	int64_t unable_since;  /* when one could not be opened last; 0: never */
	int64_t leaving_since; /* monotonic ns */
	unsigned silence;      /* ticks in which nobody was heard */
	unsigned read_only;    /* ticks in which a shard was */
	unsigned store_silence; /* ticks without the store */
	bool store_heard;       /* in this tick */
	bool list_known;
	bool registering;
	bool registered;
	bool unregistering;
	bool is_cut_off;
	bool read_only_logged; /* it was said */
	bool is_stalled;       /* bookies do not answer for a shard of ours */
	bool is_drained;
	bool second_batch_due; /* of the shards that are given away */
	bool is_warned;        /* of our address */
	bool probing;
	struct bk_complaint unreadable; /* nodes */
	size_t calls;                   /* to the store, outstanding */
	bool dead;                      /* freed but for those */
	bk_done_cb *left;               /* leaving */
	void *left_arg;
	char address[sizeof(((struct bk_hub_info *)0)->unix_path) + 8];
};

static inline uint32_t
slot_number(const struct slot *s)
{
	return ((uint32_t)(s - s->ownership->slots));
}

/* Each call to the store is counted, and each callback passes here first: false
 * when all this was freed meanwhile. */
void ownership_begin_call(struct ownership *o);
bool ownership_end_call(struct ownership *o, enum bk_status status);

#define OWNERSHIP_TICK BK_SECOND
#define CUT_OFF_TICKS 3 /* ticks without a word from anybody */

/* ownership.c */
/* Something about this shard has changed: take it if it is for us. */
void slot_decide(struct slot *s);
void ownership_decide_all(struct ownership *o);
/* The map says something new about a shard. */
void slot_changed(struct slot *s);
/* The first look at it is over. */
void slot_mark_checked(struct slot *s);

/* Give shards to the hubs that are to have them, if it is time. To be called when
 * the store has just answered: without it nobody could take them. */
void ownership_balance(struct ownership *o, int64_t now);
/* settled() for all shards, ours too, or for those that one hub has. */
void ownership_notify_all(struct ownership *o, const char *owner);

/* Tell the hub that lost it to us, if it can be told now. */
void notify_former_owner(struct slot *s);

/* watch.c: read the node with a watch, then decide. */
void slot_read(struct slot *s);
void slot_unwatch(struct slot *s);
/* Take over what a node says. */
void slot_set_owner(struct slot *s, const char *owner, uint64_t epoch);

/* acquire.c */
void slot_take(struct slot *s);
/* Remember why the shard cannot be served, for ownership_error(). */
void slot_set_error(struct slot *s, enum bk_status status, const char *text);
/* Somebody else has it. */
void slot_lose(struct slot *s);
/* Give it up in order. */
void slot_release(struct slot *s);
/* End whatever is under way. */
void slot_drop(struct slot *s);

/* monitor.c: the timer's. */
void ownership_tick(void *arg);

/* register.c */
void ownership_register(struct ownership *o);
void ownership_unregister(struct ownership *o);

#endif
