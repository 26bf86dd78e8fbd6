/* repl_source_impl.h - the inside of repl_source.h, for repl_source.c (the log is read, and sent) and
 * repl_source_request.c (what the other region asks for). */
#ifndef HUB_FEED_IMPL_H
#define HUB_FEED_IMPL_H

#include "hub-relay/core/region_wire.h"
#include "hub-relay/region/repl_source.h"
#include "hub-relay/region/replication_impl.h"

struct interest;
struct remote;

struct feed {
	LIST_ENTRY(feed) of_shard;
	LIST_ENTRY(feed) of_client;
	struct replication *rp;
	struct client *client;
	uint64_t txn_id;
	uint64_t epoch; /* of who reads */
	struct far_region *region;
	struct remote *remote;
	struct interest *interest;
	bool is_partial;          /* the rest of an INTEREST is still to come */
	bool is_begun;            /* its interest is whole */
	uint64_t number;          /* of the last INTEREST */
	uint64_t counted;         /* of the last that was said to count */
	struct bk_shard_place at; /* all up to there was looked at */
	struct bk_shard_place old; /* up to there once more; or passed */
	struct bk_shard_place told;
	bool in_gap; /* the last entry read was lost */
	struct log_read *read;
	struct bk_buf items;
};

/* Free it, and tell its reader. */
void feed_end(struct feed *f, enum bk_hub_code code, const char *why);
void feed_answer(struct feed *f, const struct bk_relay *relay);
/* Read on, if it may be sent more. It may be freed then. */
void feed_go_on(struct feed *f);

#endif
