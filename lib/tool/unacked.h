/*
 * unacked.h - the --unacked file, which receives the input that was not stored.
 * The input keeps its framing, so the file can be used for a retry.
 */
#ifndef BK_UNACKED_H
#define BK_UNACKED_H

#include "tool/input.h"

struct bk_unacked;

/* Open or create the --unacked file. Fails if that file is also an input. Both
 * arguments must stay valid until bk_unacked_close(). Returns NULL after
 * logging an error. */
struct bk_unacked *bk_unacked_open(const char *path,
    const struct bk_input_spec *input);
/* Report that input has arrived. If the input is a pipe, a non-empty file is
 * renamed to FILE.N only now, so that "cat FILE | bk-add --unacked FILE" has
 * opened it. Otherwise bk_unacked_open() has renamed it. */
void bk_unacked_begin(struct bk_unacked *u);
/* Append raw bytes from input file number `source`. Returns 0, or -1 if this or
 * an earlier write failed; bk_unacked_close() reports the error. */
int bk_unacked_put(struct bk_unacked *u, size_t source, struct bk_bytes bytes);
/* Append an entry or message, with its delimiter or length prefix. */
void bk_unacked_put_item(struct bk_unacked *u, size_t source,
    struct bk_bytes payload, bool ended);
/* Make the input saved so far visible in the file. Appending may continue
 * afterwards. */
void bk_unacked_publish(struct bk_unacked *u);
/* Sync the file and free u, which may be NULL. Returns 0, or -1 after logging
 * that the file is incomplete. */
int bk_unacked_close(struct bk_unacked *u);

#endif
