/*
 * hub_tree.h - the hubs' nodes in the metadata store.
 *
 * If the ledgers root is "/ledgers", these nodes are stored in "/ledgers-bk":
 *   region        struct bk_region; written once
 *   restored      empty; see bk_restored_path()
 *   hubs/ID       struct bk_hub_info; ephemeral, one for each running hub
 *   on-demand/HOST  struct bk_hub_info of the last hub that inetd or systemd
 *                 started on that machine
 *   peers/ID      the remote regions that a hub names; see hub_peers.h
 *   shards/NNNNN  struct bk_shard: the owner, epoch and ledgers in one node,
 *                 so that one compare-and-set changes them together
 *   reclaim-ID    empty and ephemeral; see bk_hub_request_path()
 *   ping-ID, declines-ID  empty and ephemeral; see bk_hub_ping_path()
 *
 * All other nodes contain text. The first line gives the kind and
 * the format version, and each further line is "key value". Decoders ignore
 * unknown keys and return BK_ENEWER for an unsupported version.
 */
#ifndef BK_HUB_TREE_H
#define BK_HUB_TREE_H

#include "meta/ledger/ledger_tree.h"

#define BK_REGION_NAME_MAX 64
#define BK_SHARDS_MAX 4096
#define BK_SHARDS 256 /* Default number of shards (groups of topics). */
/* The default number of shards (groups of topics) if the embedded metadata
 * store is used. */
#define BK_SHARDS_LOCAL 16
/* The number of hex digits in a hub id. A hub picks a random id at each
 * start. */
#define BK_HUB_ID 16

/* The key in a ledger's custom metadata that names the hub shard to which the
 * ledger belongs. */
#define BK_SHARD_KEY "bk.shard"

/* Return whether id consists of BK_HUB_ID lower-case hex digits. */
bool bk_hub_id_valid(const char *id);

struct bk_region {
	char name[BK_REGION_NAME_MAX + 1];
	/* A random id in hex that identifies this region (a cluster of hubs).
	 * It is chosen when the region is created. */
	char instance[33];
	/* Key of the hash function that maps topics to shards. */
	uint8_t key[16];
	uint32_t nshards;
	/* The hub that created the region could read packed log entries. */
	bool packs;
	uint64_t restore_id; /* see base/restore_id.h */
};
/* Give the region a new instance id. */
void bk_region_renew(struct bk_region *r);
/* Give the region the restore id of a region that starts without topics. */
void bk_region_mark_new(struct bk_region *r);
/* Give the region a new instance id and a new restore id. */
void bk_region_mark_restored(struct bk_region *r);
/* Return the number of the shard (group of topics) to which a topic belongs.
 * The topic's name is hashed with SipHash-2-4 and the key r->key. The hash is
 * read as a big-endian number and taken modulo r->nshards. */
uint32_t bk_region_shard(const struct bk_region *r, struct bk_bytes topic);
/* The encoders in this file append to `out`. They return 0, or -1 with errno
 * set to ENOMEM, or to EINVAL for a value that the decoder would reject. The
 * decoders return BK_OK, BK_EBADMETA, or BK_ENEWER for an unsupported format
 * version. */
int bk_region_encode(const struct bk_region *r, struct bk_buf *out);
enum bk_status bk_region_decode(struct bk_bytes text, struct bk_region *r);

/* Replace the existing region record. Running hubs do not notice that. Blocks. */
enum bk_status bk_region_store(const struct bk_tree *t,
    const struct bk_region *r);
/* Read the region record, which holds the settings that all hubs of the cluster
 * share. If the record is missing, create it from `make` with a new restore id,
 * or return BK_ENONODE if `make` is NULL. If several hubs create it at the same
 * time, they all get the record that was stored first. Blocks. */
enum bk_status bk_region_open(const struct bk_tree *t,
    const struct bk_region *make, struct bk_region *r);

struct bk_hub_info {
	char id[BK_HUB_ID + 1];
	/* The hub's TCP address as "HOST:PORT", to which other hubs redirect
	 * clients, or "". */
	char tcp[280];
	/* The address at which hubs of other regions (linked clusters) reach
	 * this hub. If it is "", they use the address in `tcp`. */
	char outside[280];
	char unix_path[1024]; /* Unix socket path, or "" */
	/* The name of the host on which the hub runs. It is shown to users, and
	 * unix_path is valid only on that host. */
	char host[64];
	char version[32]; /* The hub's release, or "" if unknown. */
	int64_t pid;
	int64_t level; /* Its feature level (see hedwig.h), or 0 if below 4. */
	/* The write quorum of its new ledgers when it started, or 0 if unknown. */
	int64_t copies;
};
int bk_hub_info_encode(const struct bk_hub_info *h, struct bk_buf *out);
enum bk_status bk_hub_info_decode(struct bk_bytes text, struct bk_hub_info *h);

/* One ledger of a shard's log. The shard numbers its ledgers from 1 in order of
 * creation. An ordinary ledger has one number, so `first` equals `last`.
 * Compaction copies the data that is still needed from several ledgers into a
 * new ledger. The new ledger then takes over their whole range of numbers, from
 * `first` to `last`. */
struct bk_shard_ledger {
	uint32_t first, last;
	int64_t ledger_id;
	/* True if compaction created this ledger, by copying the data that was
	 * still needed from older ledgers. */
	bool copy;
};

/* A position in a shard's log. A ledger number of 0 means no position. */
struct bk_shard_position {
	/* The ledger's sequence number within the shard, not its ledger id. */
	uint32_t ledger;
	uint32_t entry;
};

/* A term is a period during which one hub owned a shard (a group of topics).
 * The shard's node lists its recent terms. A remote region that replicates the
 * shard names the term in which it last connected. If that term contradicts the
 * list, the shard's history has changed, for example through a restore from a
 * backup. */
struct bk_shard_term {
	uint64_t epoch;
	/* The id of the hub that owned the shard, parsed as a number. */
	uint64_t owner;
	/* The position of the last entry that was written to the shard's log
	 * before this hub became its owner, if known. */
	struct bk_shard_position before;
};

/* The key in a ledger's custom metadata that names the term in which a hub created it. */
#define BK_TERM_KEY "bk.term"
#define BK_TERM_SIZE 40
/* Store that key's value for the term `t`, and return its length. */
size_t bk_shard_term_text(const struct bk_shard_term *t,
    char text[BK_TERM_SIZE]);

/* The maximum number of ledgers in one shard. The limit keeps the list of a
 * shard's ledgers small enough for one metadata node. */
#define BK_SHARD_LEDGERS_MAX 20000
/* How many terms a shard records. A term is a period during which one hub owned
 * the shard. The oldest term is dropped first. */
#define BK_SHARD_TERMS_MAX 32

struct bk_shard {
	char owner[BK_HUB_ID + 1]; /* hub id, or "" if unowned */
	/* Incremented each time a hub takes ownership of the shard. */
	uint64_t epoch;
	/* Where the latest snapshot of the shard's state starts in the shard's
	 * log. */
	struct bk_shard_position snapshot;
	/* The sequence number that the shard's next ledger will get. */
	uint32_t next;
	/* True if entries of the shard's log were lost. The shard's node is
	 * then written in format version 2. */
	bool has_loss;
	/* When a hub last skipped lost entries while replaying the shard's log,
	 * in ms since the epoch. 0 if that has never happened. */
	int64_t loss_ms;
	/* True if it is known that no subscriber without a stored subscription uses the
	 * shard. An owner that does not keep this current drops the node's line for it. */
	bool has_no_transients;
	struct bk_shard_ledger *ledgers;
	size_t nledgers;
	/* The most recent periods during which one hub owned the shard. */
	struct bk_shard_term terms[BK_SHARD_TERMS_MAX];
	size_t nterms;
};
void bk_shard_fini(struct bk_shard *s);
/* Make a deep copy and return 0. When out of memory, leave `to` empty and
 * return -1. */
int bk_shard_copy(const struct bk_shard *from, struct bk_shard *to);
int bk_shard_encode(const struct bk_shard *s, struct bk_buf *out);
/* Decode a shard's node. After BK_OK, free s with bk_shard_fini(). */
enum bk_status bk_shard_decode(struct bk_bytes text, struct bk_shard *s);
/* Read and decode a shard's node. `version` may be NULL. After a failure, `s`
 * is empty. Blocks. */
enum bk_status bk_shard_read(const struct bk_tree *t, uint32_t shard,
    struct bk_shard *s, int32_t *version);
/* Make `owner` the shard's owner, increment the epoch, and record the new
 * period of ownership in s->terms. */
void bk_shard_next_term(struct bk_shard *s, const char *owner);
/* Find a ledger of the shard by its sequence number within the shard. A ledger
 * that compaction created covers a whole range of these numbers, from `first`
 * to `last`. Return NULL if no ledger covers `number`. */
const struct bk_shard_ledger *bk_shard_find(const struct bk_shard *s,
    uint32_t number);

/* Build node paths. Return 0, or -1 if the path is too long. The path is then
 * "", which the store rejects, so callers may ignore the result. */
int bk_region_path(const struct bk_tree *t, char path[BK_PATH_MAX + 1]);
/* Build the path of the node that a restore leaves if its backup has no region. The region
 * that bk_region_open() creates later then counts as restored, not as new. */
int bk_restored_path(const struct bk_tree *t, char path[BK_PATH_MAX + 1]);
int bk_hubs_path(const struct bk_tree *t, char path[BK_PATH_MAX + 1]);
int bk_hub_path(const struct bk_tree *t, const char *id,
    char path[BK_PATH_MAX + 1]);
/* Build the path of the node that asks the hub `id` to free the disk space of
 * messages that are no longer needed. A client creates the node. The hub
 * watches for it, and deletes it when the work is done. */
int bk_hub_request_path(const struct bk_tree *t, const char *id,
    char path[BK_PATH_MAX + 1]);
/* Build the path of the node that the hub `id` deletes to show that it is running. After
 * its first ping, that hub has the second node whenever it accepts no shards. */
int bk_hub_ping_path(const struct bk_tree *t, const char *id,
    char path[BK_PATH_MAX + 1]);
int bk_hub_declines_path(const struct bk_tree *t, const char *id,
    char path[BK_PATH_MAX + 1]);
int bk_shard_path(const struct bk_tree *t, uint32_t shard,
    char path[BK_PATH_MAX + 1]);

/*
 * A list of the running hubs, for use by hubs and their clients. The list is
 * kept up to date, even after the metadata session expires.
 *
 * ready() is called once, when the list has first been read. It gets BK_OK even
 * if no hub has ever run. changed() is called after later changes; changes that
 * arrive together cause one call. Both callbacks run from the loop.
 *
 * bk_hub_list_new() returns NULL when out of memory. Free the list before
 * closing the store. bk_hub_list_free() accepts NULL, and no callback runs
 * after it.
 */
struct bk_hub_list;
struct bk_hub_list *bk_hub_list_new(const struct bk_tree *t, bk_done_cb *ready,
    void (*changed)(void *arg), void *arg);
/* Like bk_hub_list_new(), but block until the list has first been read. After a
 * failure, *list is NULL. */
enum bk_status bk_hub_list_open(const struct bk_tree *t,
    struct bk_hub_list **list);
void bk_hub_list_free(struct bk_hub_list *l);
size_t bk_hub_list_count(const struct bk_hub_list *l);
/* Return a running hub by index or by id. The list is sorted by id. The pointer
 * is valid until control returns to the event loop. */
const struct bk_hub_info *bk_hub_list_at(const struct bk_hub_list *l, size_t i);
const struct bk_hub_info *bk_hub_list_find(const struct bk_hub_list *l,
    const char *id);

/* Create or remove the node that lists the hub's machine as one that starts a
 * hub on demand. This call blocks. */
enum bk_status bk_hub_on_demand_set(const struct bk_tree *t,
    const struct bk_hub_info *hub, bool is_on_demand);
/* Read at most `max` of those nodes, skip any that cannot be read, and return
 * their number. This call blocks. */
size_t bk_hub_on_demand_get(const struct bk_tree *t, struct bk_hub_info *hubs,
    size_t max);

#endif
