/*
 * hedwig_match.h - the parameters and results of BK_HUB_REQ_MATCH, which serves
 * pattern subscriptions; see bk-wire(7).
 *
 * The query names a shard, and has the pattern in its topic field. It stores or
 * removes the pattern, and returns a page of the shard's matching topics. The
 * client subscribes to each of those topics in the ordinary way.
 *
 * Decoded structs point into the input. The put functions append to a buffer
 * and return 0, or -1 when out of memory.
 */
#ifndef BK_HEDWIG_MATCH_H
#define BK_HEDWIG_MATCH_H

#include "wire/hedwig/hedwig.h"

/* Flags of a BK_HUB_REQ_MATCH request. */
enum {
	/* only list the matching topics; do not store the pattern or create
	 * subscriptions */
	BK_MATCH_LIVE = 1,
	/*
	 * Also report matching topics that are created later, until the
	 * connection closes.
	 */
	BK_MATCH_WATCH = 2,
	/*
	 * Several clients may watch the stored pattern at the same time, if all
	 * of them set this flag.
	 */
	BK_MATCH_SHARED = 4,
	BK_MATCH_FORCE = 8,   /* take the pattern over from other clients */
	BK_MATCH_REMOVE = 16, /* delete the pattern and its subscriptions */
	/*
	 * The client is a standby: it has been waiting for another client to
	 * stop watching the pattern, and is now asking again. A hub that has
	 * just taken over the shard reports the pattern as busy to a standby
	 * for a short time, so that the previously active client can reconnect
	 * first.
	 */
	BK_MATCH_STANDBY = 32,
	/* Give `prefs.pause_ms` to the subscriber's matching topics, including those
	 * that its stored patterns will select. */
	BK_MATCH_PAUSE = 64,
	/* With BK_MATCH_LIVE: fail if a worker with this limit per topic would be refused. */
	BK_MATCH_CHECK_LIMIT = 128,
};

#define BK_MATCH_END UINT32_MAX

/* Why a hub refuses to unsubscribe from a topic that a pattern covers. */
#define BK_HUB_IN_PATTERN \
	"the subscription belongs to a topic pattern and cannot be removed " \
	"from one topic; unsubscribe with --match"

/* The parameters of BK_HUB_REQ_MATCH, which are encoded in
 * bk_hub_request.match. */
struct bk_hub_match_request {
	/* Identifies the requesting client, even after it reconnects. */
	uint64_t id;
	/*
	 * Where to continue in the list of matching topics.
	 *
	 * With BK_MATCH_WATCH, the hub remembers the position itself. The
	 * client changes `generation` to make the list start again.
	 *
	 * Without that flag, `cursor` gives the position. It is 0 for the first
	 * page, and otherwise the `cursor` field of the previous page.
	 * BK_MATCH_END requests an empty page.
	 */
	uint64_t generation, cursor;
	unsigned flags;
	enum bk_hub_mode mode;
	struct bk_bytes subscriber;
	/* The preferences of the subscriptions that the pattern creates. */
	struct bk_hub_prefs prefs;
};
int bk_hub_match_request_put(const struct bk_hub_match_request *m,
    struct bk_buf *out);
enum bk_status bk_hub_match_request_decode(struct bk_bytes bytes,
    struct bk_hub_match_request *m);

/* Flags in a page of matching topics (struct bk_hub_match_page). */
enum {
	/* More matching topics follow. The client can request the next page
	 * immediately. */
	BK_PAGE_MORE = 1,
	BK_PAGE_NEW = 2,  /* the topics were created after the watch began */
	BK_PAGE_BUSY = 4, /* another client is watching the stored pattern */
};

/*
 * One page of matching topics, which is encoded in bk_hub_response.result.
 * After a watching client has read the last page, the hub can prompt it to
 * query again by sending an empty page with transaction id 0.
 */
struct bk_hub_match_page {
	uint64_t id; /* copied from the request */
	uint32_t shard;
	unsigned flags;
	uint64_t cursor;
	struct bk_bytes names; /* topic names, each preceded by a u16 length */
};
int bk_hub_match_page_put(const struct bk_hub_match_page *p,
    struct bk_buf *out);
enum bk_status bk_hub_match_page_decode(struct bk_bytes bytes,
    struct bk_hub_match_page *p);

#endif
