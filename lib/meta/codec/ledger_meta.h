/*
 * ledger_meta.h - ledger metadata, and its encoding in Apache BookKeeper's
 * formats 1, 2 and 3.
 *
 * Metadata that is decoded and encoded again keeps its format, creation time
 * and custom metadata. This module does no I/O.
 */
#ifndef BK_LEDGER_META_H
#define BK_LEDGER_META_H

#include "base/buf.h"
#include "base/status.h"
#include "crypto/digest.h"

#include <stddef.h>
#include <stdint.h>

/* The highest entry id that is accepted from metadata or as a ledger's end. No
 * ledger gets this long, and arithmetic on such ids cannot overflow. */
#define BK_ENTRY_ID_MAX (INT64_C(1) << 62)
#define BK_ENSEMBLE_MAX 64 /* largest supported ensemble */
#define BK_PASSWORD_MAX 4096
/* Maximum number of custom metadata keys in a ledger. */
#define BK_CUSTOM_MAX 256

enum bk_ledger_state {
	BK_LEDGER_OPEN = 1,
	BK_LEDGER_IN_RECOVERY = 2,
	BK_LEDGER_CLOSED = 3,
};

/* A fragment is a run of consecutive entries that share one ensemble. It starts
 * at first_entry. */
struct bk_fragment {
	int64_t first_entry;
	/* An array of ensemble_size bookie ids, owned by the fragment. */
	char **bookies;
};

struct bk_custom {
	char *key;
	uint8_t *value;
	size_t len;
};

struct bk_ledger_meta {
	int format; /* metadata format version: 1, 2 or 3 */
	int32_t ensemble_size;
	int32_t write_quorum;
	int32_t ack_quorum;
	enum bk_ledger_state state;
	/* Id of the last entry; -1 unless the ledger is closed. */
	int64_t last_entry;
	/* Total payload bytes; 0 unless the ledger is closed. */
	int64_t length;
	enum bk_digest_type digest;
	bool has_password;
	uint8_t *password;
	size_t password_len;
	bool has_ctime;
	int64_t ctime_ms;
	/* The creation token is a random number that lets a client recognize a
	 * ledger node that it created. Only format 3 stores the token, and any
	 * update resets it to 0. */
	int64_t ctoken;
	struct bk_fragment *fragments;
	size_t nfragments;
	struct bk_custom *custom;
	size_t ncustom;
};

/* Initialize m as the metadata of an open ledger in format 3, with no fragments
 * and the digest type CRC32C. The password is empty rather than absent, so the
 * encoded metadata has a password field. */
void bk_ledger_meta_init(struct bk_ledger_meta *m);
/* Free the memory that m owns, and initialize it again. */
void bk_ledger_meta_fini(struct bk_ledger_meta *m);
/* Make a deep copy in an uninitialized dst. Return 0, or -1 when out of
 * memory. */
int bk_ledger_meta_copy(struct bk_ledger_meta *dst,
    const struct bk_ledger_meta *src);

/* Decode a node's data into an uninitialized m, and apply the checks that
 * Apache's client makes when it opens a ledger. Return BK_OK, BK_ENOMEM, or
 * BK_EBADMETA with a static message in *why (if why is not NULL). m is
 * initialized in every case. */
enum bk_status bk_ledger_meta_decode(struct bk_bytes data,
    struct bk_ledger_meta *m, const char **why);
/*
 * Append `m` to `out` in the format m->format. Like Apache's client, omit
 * fields that the format lacks. The creation token m->ctoken is written as it
 * is; when updating a ledger, the caller must first set it to 0. Return 0, or
 * -1 with errno set to ENOMEM, or to EINVAL if the decoder would refuse `m`.
 */
int bk_ledger_meta_encode(const struct bk_ledger_meta *m, struct bk_buf *out);

/* Append a fragment with copies of ensemble_size bookie ids. Return 0, or -1
 * with errno set to ENOMEM, or to EINVAL if first_entry is not greater than
 * that of the last fragment. */
int bk_ledger_meta_append(struct bk_ledger_meta *m, int64_t first_entry,
    const char *const *bookies);
void bk_ledger_meta_clear_fragments(struct bk_ledger_meta *m);
/* Replace one bookie of a fragment. Return 0, or -1 when out of memory. */
int bk_ledger_meta_replace(struct bk_ledger_meta *m, size_t fragment,
    int position, const char *bookie);
/* Append `n` bookies to every ensemble. `bookies` has n ids for each fragment. Return 0,
 * or -1 when out of memory, which leaves the ensembles unchanged. */
int bk_ledger_meta_enlarge(struct bk_ledger_meta *m, int n,
    const char *const *bookies);
/* Return the index of the last fragment that starts at or before `entry`.
 * Return 0 if there is no such fragment. */
size_t bk_ledger_meta_find_fragment(const struct bk_ledger_meta *m,
    int64_t entry);
/* Return whether a fragment can hold entries. The result is false only for an
 * empty last fragment of a closed ledger. Such a fragment holds no data, so
 * losing its bookies does not harm the ledger. */
bool bk_fragment_needed(const struct bk_ledger_meta *m, size_t fragment);
/* Return whether the bookie is in the ensemble of a fragment that can hold
 * entries. A bookie that no ledger needs may be retired and wiped. */
bool bk_ledger_meta_needs_bookie(const struct bk_ledger_meta *m,
    const char *bookie);
/* Return whether `bookie` is in the ensemble of the fragment `s`.
 * bk_ledger_meta_has_bookie() checks all fragments of the ledger. */
bool bk_fragment_has_bookie(const struct bk_ledger_meta *m,
    const struct bk_fragment *s, const char *bookie);
bool bk_ledger_meta_has_bookie(const struct bk_ledger_meta *m,
    const char *bookie);
/* Return whether each fragment has the same bookies, in the same order, in both. */
bool bk_ledger_meta_same_ensembles(const struct bk_ledger_meta *a,
    const struct bk_ledger_meta *b);
/* Add or replace a custom metadata key. Return 0, or -1 with errno set to
 * ENOMEM, or to E2BIG if there would be more than BK_CUSTOM_MAX keys. */
int bk_ledger_meta_set_custom(struct bk_ledger_meta *m, const char *key,
    const void *value, size_t len);
/* Remove a custom metadata key, if present. */
void bk_ledger_meta_remove_custom(struct bk_ledger_meta *m, const char *key);
/* Return the custom metadata with this key, or NULL. */
const struct bk_custom *bk_ledger_meta_custom(const struct bk_ledger_meta *m,
    const char *key);
/* Return the value of a custom metadata key as a number. Return -1 if the key
 * is missing or its value is not a decimal number. */
int64_t bk_ledger_meta_number(const struct bk_ledger_meta *m, const char *key);
/* Like bk_ledger_meta_set_custom(), with `n` in decimal as the value. */
int bk_ledger_meta_set_number(struct bk_ledger_meta *m, const char *key,
    int64_t n);
/* Copy a password into m. Return 0, or -1 with errno set to ENOMEM, or to E2BIG
 * if it is longer than BK_PASSWORD_MAX. */
int bk_ledger_meta_set_password(struct bk_ledger_meta *m, const void *password,
    size_t len);
/* Return the static string "OPEN", "IN_RECOVERY" or "CLOSED". */
const char *bk_ledger_state_name(enum bk_ledger_state state);

/* Return whether Apache BookKeeper accepts id as a bookie id. */
bool bk_bookie_id_valid(const char *id);
/* Return whether id is allowed for a new bookie. It must pass
 * bk_bookie_id_valid(), contain only [A-Za-z0-9._:-], and be neither "." nor
 * "..". */
bool bk_bookie_id_strict(const char *id);

#endif
