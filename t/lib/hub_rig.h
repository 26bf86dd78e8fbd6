/*
 * hub_rig.h - hubs in a simulated cluster.
 *
 * Each hub claims one shard in the simulated metadata store and serves it with
 * the real log and ledger code. Client connections are memory buffers, and all
 * requests and responses pass through the wire codec.
 */
#ifndef T_HUB_RIG_H
#define T_HUB_RIG_H

#include "hub-relay/core/hub.h"
#include "hub-relay/shard/shard.h"
#include "t/sim/sim_cluster.h"
#include "wire/hedwig/hedwig.h"

struct rig {
	struct sim_cluster *c;
	struct sim_process *process;
	struct bk_runtime *runtime;
	struct hub hub;
	/*
	 * The hub's exclusive right to serve the shard. NULL after this object
	 * has been passed to shard_open(), which then owns it.
	 */
	struct bk_fiber *taker; /* claims the shard */
	struct shard *shard;
	struct sim_event tick;
	/*
	 * The attempt to open the shard has finished, and `status` is its
	 * result.
	 */
	bool told;
	enum bk_status status;
	bool lost, released;
	/* Set by the test: release the shard as soon as it starts opening. */
	bool release_at_once;
	/*
	 * The shard has called its drained() callback, which tells paused
	 * clients to resume after backpressure or a failure.
	 */
	bool was_drained;
	/*
	 * Set by the test: the number of the shard that this hub serves. Each
	 * simulated region has only one shard.
	 */
	uint32_t number;
	/* Set by the test: the region name, or NULL for the name "here". */
	const char *region;
	/* Set by the test: the bytes of waiting jobs that other shards have loaded. */
	size_t loaded_elsewhere;
	enum bk_status why;
};

/*
 * Start a simulated hub with the hexadecimal id `id`, and run the simulation
 * until the hub has claimed and opened its shard, or has failed to. `r` must be
 * zeroed, except for the fields marked "Set by the test".
 */
enum bk_status rig_open(struct rig *r, struct sim_cluster *c, const char *id);
/* Like rig_open(), but return at once. r->told is set when opening has
 * finished. */
void rig_begin(struct rig *r, struct sim_cluster *c, const char *id);
/* Stop the hub as if by SIGKILL. All of its connections must be closed
 * first. */
void rig_kill(struct rig *r);
/* Release the shard in an orderly way. The caller must still call
 * rig_kill(). */
enum bk_status rig_release(struct rig *r);
/*
 * Free the simulated cluster. Opening a ledger cannot be cancelled, so first
 * run the simulation until the pending operations of killed hubs have finished.
 */
void rig_finish(struct sim_cluster *c);
void rig_advance(const struct rig *r, int64_t ns);
/* Delete the ledgers that killed owners of the shard have left unlisted. A whole hub does
 * that by itself after a takeover, but a rig has only the shard. */
void rig_delete_orphans(const struct rig *r);

/* One frame that a client has received. */
struct rig_frame {
	struct rig_frame *next;
	/* The decoded response, which points into `bytes`. */
	struct bk_hub_response r;
	uint8_t bytes[];
};

/* A simulated connection from a client to the hub. It replaces the real one
 * that hub-relay/conn/client.h declares. */
struct client {
	struct rig *rig; /* NULL for a client that stands for a group */
	struct client_group *group;
	unsigned refs;
	struct client_streams attached;
	struct bk_buf out;
	/*
	 * client_full() returns true while more than this many bytes of output
	 * are buffered; 0 means no limit.
	 */
	size_t output_limit;
	bool was_full;
	bool compresses; /* The result of client_compresses(). */
	/* If the test sets this, the client may subscribe to no other topic. */
	const char *only_topic;
	bool ended, gone;
	/*
	 * Set by the test to simulate a peer that disappeared without closing
	 * the connection.
	 */
	bool vanished;
	struct sim_event end;
	uint64_t txn_id;
	/* Received frames that rig_next() has not returned yet. */
	struct rig_frame *first, **last;
};
struct client *rig_connect(struct rig *r);
/* Close the connection from the client's side. */
void rig_close(struct client *c);
/* Send a request with a new transaction id, and return that id. */
uint64_t rig_send(struct client *c, struct bk_hub_request r);
/* Receive everything that the hub has written to this connection, and queue the
 * frames for rig_next(). If the hub had paused because the connection's buffer
 * was full, let it resume. */
void rig_read(struct client *c);
/*
 * Return the next received frame, which the caller must free. Return NULL if
 * none arrives within 10 simulated seconds.
 */
struct rig_frame *rig_next(struct client *c);
/* Return true if no frame arrives for 2 simulated seconds. */
bool rig_silent(struct client *c);

/* Return a string as a struct bk_bytes. */
struct bk_bytes rig_text(const char *text);

#endif
