/*
 * position.h - records how much of a file has been stored in a named log.
 *
 * A position is an offset in a file, together with data that identifies the
 * file. Each ledger that --resume or -F writes has two custom metadata keys:
 *
 * - "bk.file.HASH" holds the position of the ledger's first entry. HASH is
 *   derived from the host name and the file's path.
 * - "bk.source" names the "bk.file" key of the file that the entries come from.
 *
 * The position at the end of a ledger is computed from the ledger's length and
 * number of entries. This works because every entry except the last is followed
 * by one delimiter in the file.
 *
 * Every bk-add copies the positions from the previous ledger to the next one.
 * Retention never removes a log's last ledger, so the positions survive the
 * deletion of old ledgers.
 */
#ifndef ADD_POSITION_H
#define ADD_POSITION_H

#include "crypto/encrypt.h"
#include "meta/codec/ledger_meta.h"

#define POSITION_KEY_SIZE 32
#define SAMPLE_MAX 512

/* A copy of the `len` bytes of a file that precede the offset `end`. */
struct sample {
	int64_t end;
	size_t len;
	uint8_t data[SAMPLE_MAX];
};

/* Identifies the `len` bytes of a file that precede the offset `end`, by their
 * hash. */
struct fingerprint {
	int64_t end, len;
	uint64_t hash;
};

struct position {
	/* A random number by which a bk-add process recognizes a position that
	 * it wrote itself. */
	uint64_t id;
	uint64_t inode;
	/* The newest modification time (ns) of the files read so far. Rotated
	 * files that are newer than this have not been read. */
	int64_t mtime;
	/* Byte offset in the file up to which its content is stored in the
	 * named log. */
	int64_t offset;
	/* True if `offset` is at the end of a line's text, so that the line's
	 * delimiter must be skipped when reading resumes. */
	bool before_delim;
	int64_t delim_len;
	/* The id of the encryption key used for the hashes in `head` and
	 * `last`, or -1. Keyed hashes reveal nothing about the content of an
	 * encrypted log. */
	int64_t key_id;
	/* Hashes that identify the file by its content. `head` covers the start
	 * of its first line, and `last` the end of a recently stored line.
	 * `head` is empty if no file has been read yet. */
	struct fingerprint head, last;
	/* The inode of the rotated file that was most recently read to its end,
	 * or 0. previous_size is the number of its bytes that are stored or
	 * were reported as missing. */
	uint64_t previous_inode;
	int64_t previous_size;
	/* True if the ledger's length is unknown. `offset` is then the file
	 * offset of the ledger's first entry instead of its end, so resuming
	 * stores the ledger's lines again. This member is not saved in the
	 * metadata. */
	bool repeats_ledger;
};

/* Append the next bytes of a file to the sample `s`, which keeps a copy of only
 * the last SAMPLE_MAX bytes. */
void sample_append(struct sample *s, struct bk_bytes bytes);
/* Read into `s` the `len` bytes of the file that precede the offset `end`.
 * Return false if the file is too short. */
bool sample_read(struct sample *s, int fd, int64_t end, size_t len);
/* Return whether the file still has the bytes saved in `s` at the same
 * offset. */
bool sample_matches(const struct sample *s, int fd);
/* Hash the file bytes saved in `s`, so that the file can be recognized later.
 * `key` makes the hash keyed; it is NULL for a log that is not encrypted. */
struct fingerprint sample_fingerprint(const struct sample *s,
    const struct bk_encrypt_key *key);

/* Build the name of the ledger metadata key under which the read position of
 * the file `path` on this host is stored. */
void position_key(const char *path, char key[POSITION_KEY_SIZE]);
bool position_is_key(const char *key);
/* Return whether the ledger `m` was filled from the file whose position is
 * stored under the metadata key `key`. */
bool position_is_source(const struct bk_ledger_meta *m, const char *key);
/* Set *p to the position up to which a file is stored at the end of the closed
 * ledger `m`, which may be NULL. `key` is the file's metadata key. Return
 * BK_OK, BK_ENOENTRY if the ledger has no position for the file, BK_EBADMETA if
 * the position is corrupt, or BK_ENEWER if its format is too new. */
enum bk_status position_get(const struct bk_ledger_meta *m, const char *key,
    struct position *p);
/* Record in the metadata `m` of a new ledger that its entries come from one
 * file, starting at the position `p`. `key` is that file's metadata key. Return
 * BK_OK or BK_ENOMEM. */
enum bk_status position_set_source(struct bk_ledger_meta *m, const char *key,
    const struct position *p);
/* Copy the file positions from the ledger `previous`, which may be NULL, to the
 * metadata of the new ledger `next`. Each copy gives the position reached at
 * the end of `previous`. Return BK_OK or BK_ENOMEM. */
enum bk_status position_carry(const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next);

#endif
