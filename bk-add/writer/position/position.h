/*
 * position.h - records how much of a log file has been stored in a named log.
 *
 * A generation is what a log file holds between two rotations. A position says
 * how far each recent generation is stored, and how to recognize it. It is kept
 * in the custom metadata of ledgers, as bk-wire(7) describes.
 *
 * Each ledger holds one contiguous range of one generation, and records the
 * position at its first entry. The position at its end follows from its length
 * and number of entries, because every entry except the last is followed by one
 * delimiter in the file. The length includes the lines that --omit has dropped.
 *
 * Every writer copies the positions of all files from the previous ledger to the
 * next one. Retention does the same when it replaces a log's last ledger.
 */
#ifndef ADD_POSITION_H
#define ADD_POSITION_H

#include "bk-add/writer/position/mark_hash.h"
#include "meta/codec/ledger_meta.h"

#define POSITION_KEY_SIZE 32
#define POSITION_GENERATIONS 32
/* The size of a compressed generation that has not been read to its end. It is
 * also the limit on offsets, which keeps their sums from overflowing. */
#define SIZE_UNKNOWN (INT64_MAX / 4)

/* The part of a masked generation that earlier runs have read. Their masks are unknown, so a
 * new mark may cover only those of its bytes that one of their marks has covered. */
struct inherited {
	int64_t stored_end, seen_end;
	struct mark head, last;
};

/* How far one generation is stored. */
struct progress {
	uint64_t id; /* A random number that identifies the generation. */
	/* The file that last held the generation; see struct file_info. */
	uint64_t inode;
	int64_t birth, mtime;
	int64_t offset;
	/* True if `offset` is at the end of an entry, so that a delimiter at
	 * that offset must be skipped. */
	bool before_delim;
	bool rotated;
	int64_t delim_len;
	int64_t key_id; /* The encryption key of the marks, or -1. */
	/* `head` marks the first line, and is empty until there is one. `last`
	 * marks recently stored bytes. `seen` marks the end of the file at the
	 * last check, whether or not it is stored. */
	struct mark head, last, seen;
	/* True if any run has read the generation with --mask. */
	bool is_masked;
	/* These members are not stored. position_get_start() sets `has_gaps`. */
	struct inherited inherited;
	bool has_gaps;
};

/* What is known about the rotated files that precede the first run. */
struct past {
	/* They were last modified before this time, which is 0 if it is unknown. */
	int64_t first_run;
	/* The modification time of the live file at the first run. */
	int64_t first_live;
	/* True if an import has stored all files last modified at or after `oldest`. */
	bool is_imported;
	int64_t oldest;
	/* Whether an import has said that it leaves files out. A stored position may lack
	 * that fact. `shape` is the shape whose files it did accept then, or 0. */
	enum left_out {
		LEFT_OUT_UNKNOWN,
		LEFT_OUT_NONE,
		LEFT_OUT_SOME
	} left_out;
	uint64_t shape;
};

/* What is known about the files that are not recorded as generations. */
struct horizon {
	/* No unread generation was last modified before `modified`, or created
	 * at or before `created`. The exception is the file `inode`, which was
	 * live and may have been truncated for a new generation. */
	int64_t modified, created;
	uint64_t inode;
	/* True if the last rotation may have left unread generations. */
	bool pending;
	uint64_t shape; /* names_shape() of the rotated files, or 0. */
	uint64_t name;  /* The hash of the file's own name, or 0. */
	struct past past;
};

struct position {
	/* A random number by which a process recognizes a position that
	 * it wrote itself. */
	uint64_t id;
	struct horizon horizon;
	/* The generations, oldest first. The ledger's entries come from the one
	 * with the index `current`. */
	struct progress generations[POSITION_GENERATIONS];
	size_t n, current;
	/* True if the length of the file's last ledger is unknown. The position
	 * is then that of its first entry, so resuming stores its lines again. */
	bool repeats_ledger;
	/* The Unix time in seconds at which the live file had been idle for days, or 0. */
	int64_t idle_at;
};

/* Build the metadata key for the position of the file `path` on this host. */
void position_key(const char *path, char key[POSITION_KEY_SIZE]);
/* Return whether the ledger `m` was filled from the file with this key. */
bool position_is_source(const struct bk_ledger_meta *m, const char *key);
/* Set *p to the position of a file at the end of the closed ledger `m`, which
 * may be NULL. Return BK_OK, BK_ENOENTRY if the ledger has no position for the
 * file, BK_EBADMETA if it is corrupt, or BK_ENEWER if its format is too new. */
enum bk_status position_get(const struct bk_ledger_meta *m, const char *key,
    struct position *p);
/* Set *p to the generation from which the ledger `m` was filled, as it was at
 * the first entry. Return false if the ledger was not filled from a file. */
bool position_get_start(const struct bk_ledger_meta *m, struct progress *p);
/* Call `each` with every valid position at the end of `m`, until it returns
 * true, and return whether it did. With `source_only`, consider only the file
 * from which the ledger was filled. */
bool position_find(const struct bk_ledger_meta *m, bool source_only,
    bool (*each)(void *arg, const char *key, const struct position *p),
    void *arg);

/* Copy the positions at the end of the ledger `previous`, which may be NULL, to
 * the metadata of the new ledger `next`. Return BK_OK or BK_ENOMEM. */
enum bk_status position_carry(const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next);
/* Set or remove one position in the metadata of a new ledger. */
enum bk_status position_set(struct bk_ledger_meta *m, const char *key,
    const struct position *p);
enum bk_status position_remove(struct bk_ledger_meta *m, const char *key);
/* Remove from the selected positions of `m` what its successor repeats. The generation from
 * which `m` was filled stays. Return false, after which `m` must not be stored, if nothing
 * was removed or an error occurred. */
bool position_prune(struct bk_ledger_meta *m,
    const struct bk_ledger_meta *successor, bool (*selects)(const char *key));
/* Record that the entries of the new ledger `m` come from the file with the key
 * `key`, starting at `p`. Remove the position under `old_key`, which may be
 * empty. Return BK_OK or BK_ENOMEM. */
enum bk_status position_set_source(struct bk_ledger_meta *m, const char *key,
    const char *old_key, const struct position *p);

#endif
