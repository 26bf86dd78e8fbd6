/*
 * hub_tree.h - hubs in the store: the region's one record, the hubs that live,
 * and each shard's owner and chain of ledgers (design of hubs, 1 and 3).
 *
 * Beside the chains of names, for ROOT "/ledgers" under "/ledgers-bk":
 *   region        struct bk_region, made once
 *   hubs/ID       ephemeral: struct bk_hub_info
 *   shards/NNNNN  struct bk_shard: owner, epoch and chain in one node, so that
 *                 one compare-and-set changes them
 *
 * All are text, one "key value" a line; the first line names kind and version.
 * Unknown keys are passed over; another version is ENEWER.
 */
#ifndef BK_HUB_TREE_H
#define BK_HUB_TREE_H

#include "meta/ledger/ledger_tree.h"

#define BK_REGION_NAME_MAX 64
#define BK_SHARDS_MAX 4096
#define BK_SHARDS 256      /* of a region, unless told otherwise */
#define BK_SHARDS_LOCAL 16 /* of an embedded one */
#define BK_HUB_ID 16       /* hex digits: drawn at each start of a hub */

/* Custom metadata key under which a hub's ledger names its shard. */
#define BK_SHARD_KEY "bk.shard"

/* BK_HUB_ID hex digits, in lower case. */
bool bk_hub_id_valid(const char *id);

struct bk_region {
	char name[BK_REGION_NAME_MAX + 1];
	char instance[33]; /* hex, drawn when it was made */
	uint8_t key[16];   /* spreads the topics */
	uint32_t nshards;
};
/* The shard of a topic: SipHash-2-4 of its name under the key, as a big-endian
 * number, modulo nshards. */
uint32_t bk_region_shard(const struct bk_region *r, struct bk_bytes topic);
/* Encoders append; 0, or -1 with errno ENOMEM, or EINVAL for what a decoder would
 * refuse. Decoders: BK_OK, EBADMETA, or ENEWER. */
int bk_region_encode(const struct bk_region *r, struct bk_buf *out);
enum bk_status bk_region_decode(struct bk_bytes text, struct bk_region *r);

typedef void bk_region_cb(void *arg, enum bk_status status,
    const struct bk_region *r);
/* Read the region's record; with make, create it as given if there is none
 * (whoever was first counts). ENONODE without. Lost answers are looked after as
 * in ledger_tree.h. */
void bk_region_open(const struct bk_tree *t, const struct bk_region *make,
    bk_region_cb *cb, void *arg);

struct bk_hub_info {
	char id[BK_HUB_ID + 1];
	char tcp[280];        /* "HOST:PORT" for Java's redirects; "": none */
	char outside[280];    /* the same for hubs of other regions; "": tcp */
	char unix_path[1024]; /* or "" */
	char host[64];        /* whose machine, for people and Unix sockets */
	int64_t pid;
};
int bk_hub_info_encode(const struct bk_hub_info *h, struct bk_buf *out);
enum bk_status bk_hub_info_decode(struct bk_bytes text, struct bk_hub_info *h);

/* One ledger of a shard's chain. Ledgers are numbered from 1 as they come;
 * one into which was copied what lived in some of them stands for all their
 * numbers. */
struct bk_shard_ledger {
	uint32_t first, last;
	int64_t ledger_id;
	bool copy; /* hub-relay/persistence/copy.h says what is in it */
};

/* A place in a shard's log. ledger 0: none. */
struct bk_shard_place {
	uint32_t ledger; /* its number */
	uint32_t entry;
};

/* The time of one owner. Two logs with the same past part where a term differs:
 * one of them was restored from a backup. */
struct bk_shard_term {
	uint64_t epoch;
	uint64_t owner;               /* its id as a number */
	struct bk_shard_place before; /* the last entry before it, if known */
};

#define BK_SHARD_LEDGERS_MAX 20000 /* what a node has room for */
#define BK_SHARD_TERMS_MAX 32      /* as many are known */

struct bk_shard {
	char owner[BK_HUB_ID + 1];      /* "": nobody */
	uint64_t epoch;                 /* + 1 with each owner */
	struct bk_shard_place snapshot; /* its first piece */
	uint32_t next;                  /* number of the next ledger */
	bool has_loss;   /* the node or the log records a loss: version 2 */
	int64_t loss_ms; /* when a replay last skipped lost entries; 0: never */
	struct bk_shard_ledger *ledgers;
	size_t nledgers;
	struct bk_shard_term terms[BK_SHARD_TERMS_MAX]; /* the last ones */
	size_t nterms;
};
void bk_shard_fini(struct bk_shard *s);
/* A deep copy; 0, or -1 ENOMEM and *to empty. */
int bk_shard_copy(const struct bk_shard *from, struct bk_shard *to);
int bk_shard_encode(const struct bk_shard *s, struct bk_buf *out);
/* s is to be freed with bk_shard_fini() only when it is BK_OK. */
enum bk_status bk_shard_decode(struct bk_bytes text, struct bk_shard *s);
/* Begin the next term, of this owner: the epoch is one more. */
void bk_shard_next_term(struct bk_shard *s, const char *owner);
/* The ledger that stands for a number, or NULL. */
const struct bk_shard_ledger *bk_shard_find(const struct bk_shard *s,
    uint32_t number);

/* Paths; 0, or -1 and "" when too long. */
int bk_region_path(const struct bk_tree *t, char path[BK_PATH_MAX + 1]);
int bk_hubs_path(const struct bk_tree *t, char path[BK_PATH_MAX + 1]);
int bk_hub_path(const struct bk_tree *t, const char *id,
    char path[BK_PATH_MAX + 1]);
int bk_shard_path(const struct bk_tree *t, uint32_t shard,
    char path[BK_PATH_MAX + 1]);

/*
 * The hubs that live, watched, also over a new session: what hubs and their
 * clients both need. ready() once, BK_OK also where no hub ever was; changed()
 * after every later change, once for all that come together; both from the
 * loop. NULL when out of memory. To be freed before the store is closed; NULL is
 * fine, and nothing is called after it.
 */
struct bk_hub_list;
struct bk_hub_list *bk_hub_list_new(const struct bk_tree *t, bk_done_cb *ready,
    void (*changed)(void *arg), void *arg);
void bk_hub_list_free(struct bk_hub_list *l);
size_t bk_hub_list_count(const struct bk_hub_list *l);
/* Sorted by id; valid until the loop turns. */
const struct bk_hub_info *bk_hub_list_at(const struct bk_hub_list *l, size_t i);
const struct bk_hub_info *bk_hub_list_find(const struct bk_hub_list *l,
    const char *id);

#endif
