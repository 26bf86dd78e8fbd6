/* hold_impl.h - the inside of a hold, for the files hold*.c. */
#ifndef BK_HOLD_IMPL_H
#define BK_HOLD_IMPL_H

#include "client/name/hold.h"
#include "client/name/name.h"

struct bk_hold {
	struct bk_client *client;
	char name[BK_NAME_MAX + 1];
	struct bk_chain settings; /* for a new name */
	bool fence;
	bool found_ended; /* the chain, before it was ours */
	enum { TAKING, HELD, CHANGING, RELEASED } state;

	bk_hold_may_cb *may; /* until held, as the next two */
	bk_hold_cb *taken;
	void *taken_arg;
	bk_done_cb *changed; /* while CHANGING */
	void *changed_arg;

	int64_t chain_id;
	struct bk_chain_at at;   /* as last read or committed */
	struct bk_chain_at next; /* the commit in progress */
	int64_t append_ledger;   /* what it appends */
	int32_t append_version;
	char self[128];   /* our text in the holder node */
	char holder[128]; /* the text found there, or "" */
	char holder_path[BK_PATH_MAX + 1];
	bool append_lost;   /* its answer */
	bool release_ended; /* how it is to be let go */
	bool release_waits; /* until the change in progress ends */
	bool release_bare;  /* the node went with a session */
	int64_t release_until;
	struct bk_timer *retry;
	unsigned calls; /* answers outstanding */
	bool freed;     /* free with the last answer */
};

/* Every answer passes here first: false when the hold was freed meanwhile and
 * the answer is to be dropped. */
bool bk_hold_answered(struct bk_hold *h);
/* Go on in a moment with what the state asks for. */
void bk_hold_look_again(struct bk_hold *h);
struct bk_meta_op bk_hold_create_node(struct bk_hold *h);
struct bk_meta_op bk_hold_delete_node(struct bk_hold *h);
/* Put the node back when it goes with a session. */
void bk_hold_watch(struct bk_hold *h);

/* hold_take.c: find the chain and become its holder. */
void bk_hold_take(struct bk_hold *h);

/* Whether an answer says only that somebody moved, or nothing at all. */
static inline bool
bk_hold_moved(enum bk_status status)
{
	return (status == BK_EVERSION || status == BK_EEXIST ||
	    status == BK_ENONODE || status == BK_ESTORE ||
	    status == BK_ESESSION);
}

#endif
