/*
 * unacked.h - the --unacked file, which receives the input that was not stored.
 * The input keeps its framing, so the file can be used for a retry.
 */
#ifndef BK_UNACKED_H
#define BK_UNACKED_H

#include "tool/stream/input.h"

struct bk_unacked;

/* Open or create the file, unless it is also an input. Both arguments are kept
 * by reference. Returns NULL after logging an error. */
struct bk_unacked *bk_unacked_open(const char *path,
    const struct bk_input_spec *input);
/* Append bytes of the input source with this index. Returns 0, or -1 if this or
 * an earlier write failed; bk_unacked_close() reports the error. */
int bk_unacked_put(struct bk_unacked *u, size_t source, struct bk_bytes bytes);
/* Append an item with its delimiter or length prefix. */
void bk_unacked_put_item(struct bk_unacked *u, size_t source,
    struct bk_bytes payload, bool ended);
/* Make the new content visible under the file's name if a rename can do that,
 * which does not disturb a reader of the old content. Appending may
 * continue. */
void bk_unacked_publish(struct bk_unacked *u);
/* Replace the file's old content with what was appended, sync it and free u,
 * which may be NULL. With keep_previous, the old content is first copied to a
 * new file. Returns 0, or -1 after logging that the file is incomplete. */
int bk_unacked_close(struct bk_unacked *u, bool keep_previous);

#endif
