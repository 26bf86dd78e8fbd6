/* repl_source_impl.h - the inside of repl_source.h, for repl_source.c (the log is read, and sent) and
 * repl_source_request.c (what the other region asks for). */
#ifndef HUB_REPL_SOURCE_IMPL_H
#define HUB_REPL_SOURCE_IMPL_H

#include "hub-relay/core/region_wire.h"
#include "hub-relay/region/repl_source.h"
#include "hub-relay/region/replication_impl.h"

struct interest;
struct remote;

struct repl_source {
	LIST_ENTRY(repl_source) of_shard;
	LIST_ENTRY(repl_source) of_client;
	struct replication *rp;
	struct client *client;
	uint64_t txn_id;
	uint64_t epoch; /* of who reads */
	struct region_state *region;
	struct remote *remote;
	struct interest *interest;
	bool is_partial;          /* the rest of an INTEREST is still to come */
	bool is_started;          /* its interest is whole */
	uint64_t number;          /* of the last INTEREST */
	uint64_t acked_number;    /* of the last that was said to count */
	struct bk_shard_place at; /* all up to there was looked at */
	struct bk_shard_place rescan_end; /* up to there once more; or passed */
	struct bk_shard_place reported;
	bool in_gap; /* the last entry read was lost */
	struct log_read *read;
	struct bk_buf items;
};

/* Free it, and tell its reader. */
void repl_source_end(struct repl_source *f, enum bk_hub_code code,
    const char *why);
void repl_source_send(struct repl_source *f, const struct region_msg *relay);
/* Read on, if it may be sent more. It may be freed then. */
void repl_source_resume(struct repl_source *f);

#endif
