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
#include "wire/hedwig.h"

struct rig {
	struct sim_cluster *c;
	struct sim_process *process;
	struct bk_session *session;
	struct hub hub;
	struct claim *claim; /* set until the shard takes it over */
	struct shard *shard;
	struct sim_event tick;
	bool told; /* opening has finished; status is the result */
	enum bk_status status;
	bool lost, released;
	bool
	    /* Input: release the shard as soon as it starts opening. */
	    release_at_once;
	bool was_drained; /* the shard has called drained() */
	/* Input: the shard number; each simulated region has one shard. */
	uint32_t number;
	const char *region; /* input: the region name; NULL means "here" */
	enum bk_status why;
};

/* Claim and open the shard as the hub with this hexadecimal id, and run the
 * simulation until that has finished. r must be zeroed except for its input
 * fields. */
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
/* Free the cluster. It first runs until the pending operations of killed hubs
 * have finished, because the opening of a ledger cannot be cancelled. */
void rig_finish(struct sim_cluster *c);
void rig_advance(const struct rig *r, int64_t ns);

/* One frame that a client has received. */
struct rig_frame {
	struct rig_frame *next;
	struct bk_hub_response r; /* points into bytes */
	uint8_t bytes[];
};

/* A simulated connection, which implements the interface in client.h. */
struct client {
	struct rig *rig;
	unsigned refs;
	struct client_streams attached;
	struct bk_buf out;
	/* The client is full above this many output bytes; 0 means no limit. */
	size_t output_limit;
	bool was_full;
	bool ended, gone;
	bool vanished; /* the peer is gone without closing the connection */
	struct sim_event end;
	uint64_t txn_id;
	/* Received frames that the test has not taken. */
	struct rig_frame *first, **last;
};
struct client *rig_connect(struct rig *r);
/* Close the connection from the client's side. */
void rig_close(struct client *c);
/* Send a request with a new transaction id, and return that id. */
uint64_t rig_send(struct client *c, struct bk_hub_request r);
/* Decode the frames in the output buffer, and notify the hub if the buffer was
 * full. */
void rig_read(struct client *c);
/* Return the next frame, which the caller must free, or NULL after 10 simulated
 * seconds. */
struct rig_frame *rig_next(struct client *c);
/* Return true if no frame arrives for 2 simulated seconds. */
bool rig_silent(struct client *c);

/* Return a string as a struct bk_bytes. */
struct bk_bytes rig_text(const char *text);

#endif
