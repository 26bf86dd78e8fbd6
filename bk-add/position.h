/*
 * position.h - the record of how much of a file a named log contains.
 *
 * Each ledger that --resume or -F writes has two custom metadata keys. The key
 * "bk.file.HASH", where HASH stands for the host and the path, holds the
 * position of the ledger's first entry in the file. The key "bk.source" names
 * that key. Every entry of the ledger except the last is followed by a
 * delimiter in the file, so the position at the end of the ledger follows from
 * its length and its number of entries.
 *
 * Every bk-add copies the positions from the previous ledger to the next one.
 * Retention never removes the last ledger, so the copied positions survive it.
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

/* A sample with a hash in place of the data. */
struct fingerprint {
	int64_t end, len;
	uint64_t hash;
};

struct position {
	uint64_t id; /* A random number that identifies this record. */
	uint64_t inode;
	/* The newest modification time (ns) of the files read so far. Rotated
	 * files that are newer than this have not been read. */
	int64_t mtime;
	int64_t offset; /* The bytes before this offset are stored. */
	/* True if `offset` is the end of an entry, which a delimiter may follow. */
	bool before_delim;
	int64_t delim_len;
	/* The encryption key with which the hashes are keyed, or -1. The keyed
	 * hashes of an encrypted log reveal nothing about its content. */
	int64_t key_id;
	/* The start of the first line, and the end of a recently stored line. If
	 * `head` is empty, no file has been started. */
	struct fingerprint head, last;
	/* The inode of the rotated file that was finished last, or 0, and the
	 * number of its bytes that are stored or were reported as missing. */
	uint64_t previous_inode;
	int64_t previous_size;
};

/* Append bytes that follow the sample in the file, and keep the newest ones. */
void sample_append(struct sample *s, struct bk_bytes bytes);
/* Fill the sample from a file. Return false if the file is too short. */
bool sample_read(struct sample *s, int fd, int64_t end, size_t len);
/* Return whether the file still contains the sample. */
bool sample_matches(const struct sample *s, int fd);
/* Hash a sample. `key` is NULL for a log that is not encrypted. */
struct fingerprint sample_fingerprint(const struct sample *s,
    const struct bk_encrypt_key *key);

/* Build the custom metadata key for a file on this host. */
void position_key(const char *path, char key[POSITION_KEY_SIZE]);
bool position_is_key(const char *key);
/* Return whether the entries of a ledger come from the file with this key. */
bool position_is_source(const struct bk_ledger_meta *m, const char *key);
/* Compute a file's position at the end of a closed ledger, which may be NULL.
 * Return BK_OK, BK_ENOENTRY if the ledger has none, BK_EBADMETA or BK_ENEWER. */
enum bk_status position_get(const struct bk_ledger_meta *m, const char *key,
    struct position *p);
/* Record that the entries of a new ledger start at a position. Return BK_OK or
 * BK_ENOMEM. */
enum bk_status position_set_source(struct bk_ledger_meta *m, const char *key,
    const struct position *p);
/* Copy the positions at the end of `previous`, which may be NULL, to a new
 * ledger. Return BK_OK or BK_ENOMEM. */
enum bk_status position_carry(const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next);

#endif
