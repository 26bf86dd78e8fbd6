/*
 * hub_rig.h - hubs in a simulated cluster: each has one shard, taken from the
 * store and served over real ledgers, and clients whose connections are buffers
 * of their own. Requests and answers pass through the codec.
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
	struct claim *claim; /* until the shard has it */
	struct shard *shard;
	struct sim_event tick;
	bool told; /* it serves, or does not */
	enum bk_status status;
	bool lost, released;
	bool
	    release_at_once; /* to be set: gives the shard up as soon as it opens it */
	bool was_drained;   /* was told so */
	uint32_t number;    /* to be set: of the shard; a region has one */
	const char *region; /* to be set: its name; NULL: "here" */
	enum bk_status why;
};

/* Take the shard, as the hub with this id (hex), and open it; runs the
 * simulation. Everything else in it zeroed. */
enum bk_status rig_open(struct rig *r, struct sim_cluster *c, const char *id);
/* The same without waiting: told says when. */
void rig_begin(struct rig *r, struct sim_cluster *c, const char *id);
/* As by kill -9; all connections must have been closed. */
void rig_kill(struct rig *r);
/* Give it up in order, then as rig_kill(). */
enum bk_status rig_release(struct rig *r);
/* Free the cluster, and what was still on its way for hubs that were killed: a
 * ledger that is being opened cannot be let go before it is. */
void rig_finish(struct sim_cluster *c);
void rig_advance(const struct rig *r, int64_t ns);

/* One frame that a client got. */
struct rig_frame {
	struct rig_frame *next;
	struct bk_hub_response r; /* its slices are in bytes */
	uint8_t bytes[];
};

/* A connection; client.h is made of it. */
struct client {
	struct rig *rig;
	unsigned refs;
	struct client_streams attached;
	struct bk_buf out;
	size_t room; /* it is full with more bytes than that; 0: never */
	bool was_full;
	bool ended, gone;
	bool vanished; /* its peer, without a word */
	struct sim_event end;
	uint64_t txn_id;
	struct rig_frame *first, **last; /* not looked at yet */
};
struct client *rig_connect(struct rig *r);
/* Its end is closed, as the hub sees it. */
void rig_close(struct client *c);
/* Send a request, with a transaction of its own, which is returned. */
uint64_t rig_send(struct client *c, struct bk_hub_request r);
/* Take what is in the buffer; then maybe there is room. */
void rig_read(struct client *c);
/* The next frame, waiting for it up to some seconds; NULL: nothing came. To be
 * freed. */
struct rig_frame *rig_next(struct client *c);
/* Whether nothing comes for a while. */
bool rig_silent(struct client *c);

/* A string as bytes. */
struct bk_bytes rig_text(const char *text);

#endif
