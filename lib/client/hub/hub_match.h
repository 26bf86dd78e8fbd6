/*
 * hub_match.h - finds the topics that match a shell pattern, in all shards.
 *
 * Unless BK_MATCH_LIVE is set, each shard stores the pattern and gives every
 * matching topic a subscription. The application reads the topic names from
 * here, and passes them to bk_hub_subscribe(). With BK_MATCH_WATCH, a name may
 * be reported more than once.
 *
 * The hubs remove a matching topic that stays idle, which ends its subscription
 * object with ENOENTRY. The name is reported again when the topic is next used.
 */
#ifndef BK_HUB_MATCH_H
#define BK_HUB_MATCH_H

#include "client/hub/hub.h"
#include "wire/hedwig/hedwig_match.h"

struct bk_hub_match;

struct bk_hub_match_params {
	struct bk_bytes pattern, subscriber;
	enum bk_hub_mode mode;
	unsigned flags; /* BK_MATCH_* */
	struct bk_hub_prefs prefs;
	/* With BK_HUB_ATTACH, accept a pattern that only some shards store. */
	bool partial;
	/* Until this monotonic time (ns), keep retrying if the pattern does not
	 * exist, another client is using it, or the hubs are down. */
	int64_t wait_until;
};

struct bk_hub_match_events {
	/* Called when bk_hub_match_next() has more names to return. */
	void (*readable)(void *arg);
	/*
	 * Called at most once. BK_OK means that all names have been read, or
	 * that the pattern was removed; it never occurs with BK_MATCH_WATCH.
	 * The errors are those of bk_hub_sub_events. `why` is a message for the
	 * user, or NULL if the status explains the error.
	 */
	void (*ended)(void *arg, enum bk_status status, const char *why);
	/* Called when a query has failed with this status and will be retried.
	 * May be called repeatedly, and may be NULL. */
	void (*waiting)(void *arg, enum bk_status status);
	/* With BK_MATCH_WATCH, called once every shard has listed its existing
	 * topics. May be called repeatedly, and may be NULL. */
	void (*listed)(void *arg);
};

/* Start the search for topics that match the pattern. `events` and the data
 * that `params` points to must outlive the search. Return NULL if out of
 * memory. */
struct bk_hub_match *bk_hub_match_new(struct bk_hub *h,
    const struct bk_hub_match_params *params,
    const struct bk_hub_match_events *events, void *arg);
/* Get the next topic name, which is valid until the next call. Set
 * *is_new if the topic was created after the search began. Return false if
 * there is no name now. */
bool bk_hub_match_next(struct bk_hub_match *m, struct bk_bytes *topic,
    bool *is_new);
/* Return true if bk_hub_match_next() has returned every topic that the hubs have
 * announced. */
bool bk_hub_match_is_current(const struct bk_hub_match *m);
/* Mark the subscriber's watched patterns that select `topic` with `is_encrypted`, in all
 * shards. Nothing waits for the result. */
void bk_hub_match_mark(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber);
/* Free the search, but not from one of its callbacks. Accepts NULL. */
void bk_hub_match_free(struct bk_hub_match *m);

#endif
