/*
 * registry.h - bookies in the metadata store, in Apache BookKeeper's formats.
 *
 * A running bookie registers an ephemeral node in the writable list
 * (ROOT/available) or the read-only list (ROOT/available/readonly). The node
 * holds the bookie's service info, which lists its addresses. Clients watch
 * both lists through a struct bk_registry. A bookie's cookie is a persistent
 * node that records which directories and which cluster belong to the bookie's
 * id.
 */
#ifndef BK_REGISTRY_H
#define BK_REGISTRY_H

#include "meta/ledger/ledger_tree.h"
#include "meta/store/node.h"

/* An address at which a bookie can be reached, from its registration. */
struct bk_endpoint {
	char id[64];       /* endpoint name, such as "bookie" */
	char protocol[32]; /* such as "bookie-rpc" */
	/* A host name or address. If the protocol is "bookie-unix", this is the
	 * path of a Unix socket instead. That protocol is our own extension,
	 * used with the embedded metadata store. */
	char host[1024];
	uint16_t port;
};
#define BK_ENDPOINTS_MAX 8
/* The default of a bookie's setting disk-full, in percent. */
#define BK_DISK_FULL_DEFAULT 95

struct bk_service_info {
	struct bk_endpoint endpoints[BK_ENDPOINTS_MAX];
	size_t nendpoints;
	/* The following members are this project's extensions. They are stored
	 * as key-value properties of the registration, which Apache's clients
	 * ignore. */
	/* Property "pid": the bookie's process id, set only with the embedded
	 * store. 0 if unknown. */
	int64_t pid;
	/* Property "rack": the bookie's network location, or "" if unknown. */
	char rack[128];
	/* Property "bk.version": the bookie's release, or "" if unknown. */
	char version[32];
	/* Property "bk.free": roughly how many more bytes the bookie can store, or 0
	 * if unknown. A change does not cause the registry's changed() callback. */
	int64_t free_space;
	/* Property "bk.store": the absolute path of the embedded metadata store
	 * with which the bookie has registered, or "". */
	char store[1024];
	/* Property "bk.machine": the boot id of the bookie's kernel, or "" if unknown.
	 * Unlike a host name, it is the same in all containers of a machine. */
	char machine[64];
	/* Property "bk.devices": the device numbers of the file systems that hold the
	 * bookie's directories, separated by spaces, or "" if unknown. */
	char devices[128];
	/* Property "bk.disk-full": the percentage of disk usage at which the bookie
	 * becomes read-only, or 0 if unknown. */
	int64_t disk_full;
};

/* The encoder appends to `out` and returns 0, or -1 when out of memory. The
 * decoder returns BK_OK or BK_EBADMETA. If `data` is empty, the decoder takes
 * the bookie's address from `bookie_id`, which must then be host:port. */
int bk_service_info_encode(const struct bk_service_info *info,
    struct bk_buf *out);
enum bk_status bk_service_info_decode(struct bk_bytes data,
    const char *bookie_id, struct bk_service_info *info);
/* Return whether a registration in the embedded store `dir` was copied from
 * another store that still exists. Its endpoints then belong to that cluster. */
bool bk_service_is_foreign(const struct bk_service_info *info, const char *dir);
/* Choose the endpoint to connect to. Prefer the first "bookie-unix" endpoint
 * whose socket exists on this host. Otherwise return the first "bookie-rpc"
 * endpoint, or NULL if there is none. */
const struct bk_endpoint *bk_service_endpoint(
    const struct bk_service_info *info);

/* A bookie's cookie: a record of which directories and which cluster belong to
 * the bookie's id. The same text is stored in the metadata store and in the
 * bookie's VERSION files. */
struct bk_cookie {
	/* The cookie's format version. The encoder always writes version 5. */
	int layout_version;
	char *bookie_id;
	char *journal_dirs; /* comma-separated paths */
	/* The bookie's ledger directories as one string: their count and then
	 * their paths, separated by tabs. */
	char *ledger_dirs;
	/* The index directories, in the same format as ledger_dirs, or NULL. */
	char *index_dirs;
	char *instance_id; /* the cluster's instance id, or NULL */
};
void bk_cookie_fini(struct bk_cookie *c);
/* Append the cookie to `out`, in version 5 of Apache BookKeeper's cookie
 * format. Return 0, or -1 with errno set to ENOMEM. */
int bk_cookie_encode(const struct bk_cookie *c, struct bk_buf *out);
/* Decode a cookie of version 3 (plain lines) or later (protobuf text) into an
 * uninitialized c. Return BK_OK, BK_EBADMETA or BK_ENOMEM. After BK_OK, free c
 * with bk_cookie_fini(). */
enum bk_status bk_cookie_decode(struct bk_bytes text, struct bk_cookie *c);
/* Return whether both cookies belong to the same bookie of the same cluster. */
bool bk_cookie_same_owner(const struct bk_cookie *a, const struct bk_cookie *b);

/* The following functions block. */

/* List in ids->children all bookies that have a cookie, whether or not they are
 * running. Return BK_ENONODE if no cookie was ever created. */
enum bk_status bk_cookie_list(const struct bk_tree *tree, struct bk_node *ids);
/* Read a bookie's encoded cookie. Return BK_ENONODE if it has none. */
enum bk_status bk_cookie_read(const struct bk_tree *tree, const char *bookie_id,
    struct bk_node *cookie);
/* Create a cookie and its parent node. Return BK_EEXIST if the cookie
 * exists. */
enum bk_status bk_cookie_create(const struct bk_tree *tree,
    const char *bookie_id, struct bk_bytes text);
/* Overwrite an existing cookie. Return BK_ENONODE if there is none. */
enum bk_status bk_cookie_set(const struct bk_tree *tree, const char *bookie_id,
    struct bk_bytes text);
/* Delete a cookie. Return BK_ENONODE if there was none. */
enum bk_status bk_cookie_remove(const struct bk_tree *tree,
    const char *bookie_id);

/* The node in which a bk-bookied records the age of its files, below the root. */
#define BK_GENERATION_PATH "-bk/generations/%s"
/* The node by which a bk-bookied notices a restore of the metadata; see bk-disk(5). */
#define BK_HISTORY_PATH "-bk/history/%s"
/* The ephemeral node that a bk-bookied has from before it registers until it exits. */
#define BK_RUNNING_PATH "-bk/running/%s"
/* Return BK_OK if a bookie has run with this id, even if it was retired since,
 * and BK_ENONODE if not. */
enum bk_status bk_bookie_has_run(const struct bk_tree *tree,
    const char *bookie_id);

/* Read the stat of a bookie's registration in either list. `stat` may be NULL.
 * Return BK_ENONODE if the bookie is not registered. */
enum bk_status bk_registration_stat(const struct bk_tree *tree,
    const char *bookie_id, struct bk_node_stat *stat);
/* Create the parent nodes under which writable and read-only bookies register,
 * if they are missing. Pulsar's metadata driver initializes a cluster without
 * them. Return BK_ENONODE if there is no cluster. */
enum bk_status bk_registry_create_lists(const struct bk_tree *tree);

/* A client's view of the registered bookies. It watches the writable and
 * read-only lists, and caches each bookie's service info. A program needs only
 * one registry. */
struct bk_registry;

struct bk_bookie_info {
	const char *id;
	bool writable; /* True if registered as writable. */
	bool readonly; /* True if registered as read-only. */
	/* True if the bookie stays registered when it exits, to start on demand. */
	bool is_persistent;
	/* The bookie's addresses and properties, or NULL if they could not be
	 * read. */
	const struct bk_service_info *service;
};

/* Compare the boot ids of two bookies. If one of them has none, or one that may be out of
 * date, compare their addresses. */
bool bk_bookies_share_machine(const struct bk_bookie_info *a,
    const struct bk_bookie_info *b);

/*
 * Start watching the registered bookies. Nodes whose names are not valid bookie
 * ids are ignored. Return NULL when out of memory.
 *
 * ready() is called once, after the lists of writable and read-only bookies and
 * each bookie's service info have been read. If the node of the writable list
 * is missing, it is created. If that list cannot be read, ready() gets the
 * error (BK_ENONODE if there is no cluster), and watching continues.
 *
 * changed(), which may be NULL, is called after later changes. Changes that
 * arrive together cause one call.
 */
struct bk_registry *bk_registry_new(const struct bk_tree *tree,
    bk_done_cb *ready, void (*changed)(void *arg), void *arg);
/* Also read and watch Pulsar's rack map (rack_map.h). Call this directly after
 * bk_registry_new(), so that ready() waits for the map. */
void bk_registry_watch_racks(struct bk_registry *r);
/* Free the registry, which may be NULL. Call this before closing the metadata
 * store. No callback runs afterwards. */
void bk_registry_free(struct bk_registry *r);
/* Access the registered bookies, sorted by id. The pointers are valid until
 * control returns to the event loop. */
size_t bk_registry_count(const struct bk_registry *r);
const struct bk_bookie_info *bk_registry_at(const struct bk_registry *r,
    size_t index);
const struct bk_bookie_info *bk_registry_find(const struct bk_registry *r,
    const char *bookie_id);
/* Return a bookie's rack without a leading slash, or "" if it is unknown.
 * Pulsar's rack map overrides the rack that the bookie advertises. */
const char *bk_registry_rack(const struct bk_registry *r,
    const char *bookie_id);
/* Return a number that the bookies of one machine share, or 0 if the bookie's
 * registration is unknown. It is valid until control returns to the event loop. */
size_t bk_registry_machine(struct bk_registry *r, const char *bookie_id);
bool bk_registry_has_several_machines(struct bk_registry *r);

/* The node by which a bookie announces itself to clients, and the state needed
 * to keep that node in place. */
struct bk_registration;
/*
 * Register a bookie. An ephemeral node is created again whenever it is deleted.
 * A persistent node is for a bookie that exits when idle and is restarted by the
 * next connection. The payload is copied. Return NULL when out of memory.
 * state() is called with:
 *
 * - BK_OK each time the registration is in place.
 * - BK_EEXIST if an earlier session still owns the node. The registration waits
 *   for that session to expire, and the bookie may serve meanwhile. A persistent
 *   registration waits without this call.
 * - BK_ENOSPACE or BK_EHELD if the embedded store cannot be written. The
 *   registration keeps retrying.
 * - Any other error after giving up. BK_ENONODE means that there is no cluster.
 */
struct bk_registration *bk_registration_new(const struct bk_tree *tree,
    const char *bookie_id, struct bk_bytes payload, enum bk_node_kind kind,
    bool readonly, bk_done_cb *state, void *arg);
/* Register the bookie as read-only or as writable. The new node is created
 * before the old one is deleted, so the bookie stays listed. */
void bk_registration_mode(struct bk_registration *r, bool readonly);
/* Replace the payload with the contents of `payload`, which is left empty. state() is
 * not called for this. A full or locked store keeps the old payload for now. */
void bk_registration_update(struct bk_registration *r, struct bk_buf *payload);
/* Register the bookie again. Call this after BK_META_NEW_SESSION, because the
 * node disappeared with the old session. */
void bk_registration_renew(struct bk_registration *r);
/* End an ephemeral registration, and block until its nodes are deleted. A
 * persistent registration is kept. */
enum bk_status bk_registration_remove(struct bk_registration *r);
/* Free r, which may be NULL, and leave its node in place. Call this before
 * closing the store. */
void bk_registration_free(struct bk_registration *r);

#endif
