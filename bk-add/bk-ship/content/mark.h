/*
 * mark.h - recognizes the content of a file by hashes of short ranges of it.
 */
#ifndef ADD_MARK_H
#define ADD_MARK_H

#include "bk-add/bk-ship/content/content.h"
#include "bk-add/writer/position/mark_hash.h"

/* A copy of the `len` bytes of a file that precede the offset `end`. */
struct sample {
	int64_t end;
	size_t len;
	uint8_t data[SAMPLE_MAX];
};

/* Append the next bytes of a file to `s`, which keeps the last SAMPLE_MAX. */
void sample_append(struct sample *s, struct bk_bytes bytes);
/* Read the end of the range from `start` to `end`. Return false if the file is
 * too short or unreadable. */
bool sample_read(struct sample *s, struct content *c, int64_t start,
    int64_t end);

/* In the functions below, `key` is that of mark_hash(). */
struct mark mark_of(const struct sample *s, const struct bk_encrypt_key *key);
/* Return whether the hash of `m` depends on the file's byte at `offset`. */
bool mark_covers(const struct mark *m, int64_t offset);
/* Return the hash that `m` has if `data` are the bytes of its range. */
uint64_t mark_hash_covered(const struct mark *m, const uint8_t *data,
    const struct bk_encrypt_key *key);
/* Return whether the file has the marked bytes. An empty mark always
 * matches. */
bool mark_matches(const struct mark *m, struct content *c,
    const struct bk_encrypt_key *key);

/* Return whether the file seems to repeat its first line, marked by `head`, up
 * to the offset `end`. That includes a file of one line. The next generation of
 * such a file may look the same. */
bool mark_is_repeated(const struct mark *head, struct content *c, int64_t end);
/* Return whether `c` seems to start with the first `size` bytes of `prefix`. */
bool mark_is_prefix(struct content *prefix, int64_t size, struct content *c);
/* Return whether `a` and `b` certainly differ within their first `size` bytes. A
 * file that is unreadable or ends early proves nothing, because a rotator may
 * just have truncated it. */
bool mark_differs(struct content *a, struct content *b, int64_t size);

/* Return whether two lines start alike up to a number, such as a time or a counter. They
 * are then records of one run, and not a header or banner and what follows it. */
bool mark_is_series(struct bk_bytes a, struct bk_bytes b);
/* Return whether the first line, marked by `head`, is followed by a different line of
 * the same series. */
bool mark_starts_series(const struct mark *head, struct content *c);

#define HEADER_MAX (1 << 20) /* the longest header that is recognized */
/* Return the offset of the first byte in which `a` and `b` differ, or -1 if one of
 * them ends or is unreadable before that. Compare at most HEADER_MAX bytes. */
int64_t mark_first_difference(struct content *a, struct content *b);

#endif
