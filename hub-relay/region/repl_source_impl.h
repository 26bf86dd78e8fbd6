/*
 * repl_source_impl.h - the state of a replication source, shared by
 * repl_source.c and repl_source_request.c.
 */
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
	uint64_t epoch; /* ownership epoch of the remote shard */
	struct region_state *region;
	struct remote *remote;
	struct interest *interest;
	bool is_partial;       /* the rest of an INTEREST has yet to arrive */
	bool is_started;       /* the first INTEREST is complete */
	uint64_t number;       /* number of the last INTEREST received */
	uint64_t acked_number; /* number of the last INTEREST acknowledged */
	struct bk_shard_position at; /* last entry scanned */
	/* Entries up to here are being scanned a second time. */
	struct bk_shard_position rescan_end;
	struct bk_shard_position reported;
	bool in_gap; /* the last entry read was lost */
	struct log_read *read;
	struct bk_buf items;
};

/* Send the remote region a final response with this code and text, and free the
 * source. */
void repl_source_end(struct repl_source *f, enum bk_hub_code code,
    const char *why);
void repl_source_send(struct repl_source *f, const struct region_msg *relay);
/* Continue reading the log if the connection has capacity. This may free the
 * source. */
void repl_source_resume(struct repl_source *f);

#endif
