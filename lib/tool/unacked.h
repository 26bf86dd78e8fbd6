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
/* Append raw bytes from input file number `source`. Returns 0, or -1 if this or
 * an earlier write failed; bk_unacked_close() reports the error. */
int bk_unacked_put(struct bk_unacked *u, size_t source, struct bk_bytes bytes);
/* Append an entry or message, with its delimiter or length prefix. */
void bk_unacked_put_item(struct bk_unacked *u, size_t source,
    struct bk_bytes payload, bool ended);
/* Rename the temporary file over the --unacked file, if possible, so that the
 * input saved so far becomes visible. A process that is reading the old content
 * is not affected. Appending may continue afterwards. */
void bk_unacked_publish(struct bk_unacked *u);
/* Replace the old content of the --unacked file with what was appended, sync
 * the file and free u, which may be NULL. If `keep_previous` is true, first
 * copy the old content to a new file. Returns 0, or -1 after logging that the
 * file is incomplete. */
int bk_unacked_close(struct bk_unacked *u, bool keep_previous);

#endif
