/*
 * admitted.h - the list of admitted keys and revocations.
 *
 * The list is one node, so that one compare-and-set checks and changes it.
 * bk-disk(5) describes its text, which the copies in files share. Revocations are
 * only ever added, so copies of any age can be merged. A key is never both admitted
 * and revoked.
 */
#ifndef BK_ADMITTED_H
#define BK_ADMITTED_H

#include "crypto/identity.h"
#include "crypto/rights.h"
#include "meta/ledger/tree.h"

#include <limits.h>

/* The list's node, after the cluster's root. Each daemon that follows the list has
 * an ephemeral child "KIND ID", which holds the version that it enforces. */
#define BK_ADMITTED_PATH "-bk/admitted"
/* The node of the grants. A gate protects every path that begins like the list's. */
#define BK_GRANTS_PATH BK_ADMITTED_PATH "-grants"
#define BK_ADMITTED_RIGHTS_MAX 4000 /* The maximum length of a key's rights. */

struct bk_admitted_key {
	uint8_t key[BK_PUBLIC_KEY]; /* This member must be first. */
	char name[BK_HOST_MAX + 1];
	char *rights; /* As in a peers file. NULL in a revocation. */
	bool
	    is_granted; /* The rights come from "admit", and not from a restored list. */
};

/* A zeroed list is empty. */
struct bk_admitted {
	struct bk_admitted_key *keys;    /* In the order of admission. */
	struct bk_admitted_key *revoked; /* Sorted by key. */
	size_t nkeys, nrevoked;
	/* The version and the creation time of the node from which it was read, or 0. */
	int32_t version;
	int64_t created_ms;
	int64_t
	    restores; /* How often "cluster restored" has found that node. */
};

/* Free the list's contents, and leave it empty. */
void bk_admitted_fini(struct bk_admitted *l);
/* Append the list's text to `out`. Returns BK_OK or BK_ENOMEM. */
enum bk_status bk_admitted_encode(const struct bk_admitted *l,
    struct bk_buf *out);
/* Returns BK_OK, or BK_EBADMETA, BK_ENEWER or BK_ENOMEM with an empty list. */
enum bk_status bk_admitted_decode(struct bk_bytes text, struct bk_admitted *l);

/* These lookups return NULL if nothing matches. */
const struct bk_admitted_key *bk_admitted_find(const struct bk_admitted *l,
    const uint8_t key[BK_PUBLIC_KEY]);
/* Return the newest key of the machine `name`. */
const struct bk_admitted_key *bk_admitted_newest(const struct bk_admitted *l,
    const char *name);
/* Return the name of another machine whose own logs overlap those of `name`. */
const char *bk_admitted_overlap(const struct bk_admitted *l, const char *name);
bool bk_admitted_is_revoked(const struct bk_admitted *l,
    const uint8_t key[BK_PUBLIC_KEY]);

/* The functions that change a list return BK_OK or BK_ENOMEM. */

/* Append a key that is neither admitted nor revoked. */
enum bk_status bk_admitted_add(struct bk_admitted *l, const char *name,
    const uint8_t key[BK_PUBLIC_KEY], const char *rights);
/* Give each key of the machine `name` a copy of `rights`, which must not be part of l. */
enum bk_status bk_admitted_set_rights(struct bk_admitted *l, const char *name,
    const char *rights, bool is_granted);
/* Revoke the keys of `name` that are older than `before`, or all if it is NULL. */
enum bk_status bk_admitted_revoke(struct bk_admitted *l, const char *name,
    const uint8_t *before);
/* Apply the revocations of `from` to l. */
enum bk_status bk_admitted_take_revocations(struct bk_admitted *l,
    const struct bk_admitted *from);
/* Do that, and add the keys of the machines that l lacks, unless their logs would overlap
 * those of a machine in l. */
enum bk_status bk_admitted_merge(struct bk_admitted *l,
    const struct bk_admitted *saved);

/* Leave each machine of l only the rights that `other` gives it too, if that lists it. Of
 * two patterns, the narrower remains, or neither. `narrowed` may be NULL, and otherwise gets
 * each key that has changed. This is in common_rights.c. */
typedef void bk_admitted_narrowed(void *arg, const struct bk_admitted_key *k);
enum bk_status bk_admitted_narrow(struct bk_admitted *l,
    const struct bk_admitted *other, bk_admitted_narrowed *narrowed, void *arg);

/* The functions below are in grants.c. They return BK_OK or BK_ENOMEM. The grants are the
 * members `is_granted` and `restores`, which the list's own text lacks. */

enum bk_status bk_grants_encode(const struct bk_admitted *l,
    struct bk_buf *out);
/* Add the grants in `text` to l. An unreadable text has none. */
enum bk_status bk_grants_decode(struct bk_bytes text, struct bk_admitted *l);
/* Let no machine's rights count as granted. */
void bk_grants_forget(struct bk_admitted *l);
/* Give the machines of l the rights that are granted to them in `from`. */
enum bk_status bk_grants_take(struct bk_admitted *l,
    const struct bk_admitted *from);

/* The functions below are in admitted_store.c. */

/* Read the list with its grants, blocking. A missing node gives BK_ENONODE and an empty list. */
enum bk_status bk_admitted_read(const struct bk_tree *t, struct bk_admitted *l);
/* Read the list, let `edit` change it, and store it if it differs. After a conflict
 * or a lost response, all of that is repeated, so `edit` must be idempotent. An error
 * of `edit` is returned. The caller frees *l, the stored list, in any case. */
typedef enum bk_status bk_admitted_edit(void *arg, struct bk_admitted *l);
enum bk_status bk_admitted_update(const struct bk_tree *t,
    bk_admitted_edit *edit, void *arg, struct bk_admitted *l);

/* Read a copy of the list, and log any failure. A missing file is an empty list. */
enum bk_status bk_admitted_load(const char *path, struct bk_admitted *l);
/* Replace the file atomically and durably. Returns 0, or -1 with errno. */
int bk_admitted_save(const char *path, const struct bk_admitted *l);
/* Read or write l's version, creation time and restores, in a file beside its copy `path`. Without
 * that file, the load leaves l unchanged. The save returns 0, or -1 with errno. */
void bk_admitted_load_origin(const char *path, struct bk_admitted *l);
int bk_admitted_save_origin(const char *path, const struct bk_admitted *l);
/* Build the path of the file of revocations, which lies beside the peers file.
 * Returns false if `peers_file` is NULL or too long. */
bool bk_revoked_file(const char *peers_file, char path[PATH_MAX]);

#endif
