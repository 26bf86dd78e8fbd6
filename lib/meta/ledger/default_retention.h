/*
 * default_retention.h - a server's settings keep-time and keep-size, and the node in which a
 * restore leaves those of the lost server. The server's own settings override that node.
 */
#ifndef BK_DEFAULT_RETENTION_H
#define BK_DEFAULT_RETENTION_H

#include "meta/ledger/ledger_tree.h"

#define BK_DEFAULT_RETENTION_PATH "-bk/default-retention"

/* Each value is a text as in a configuration file, or "" if it is unset. */
struct bk_default_retention {
	char keep_time[64], keep_size[64];
};

/* Room for the encoded form and a NUL. */
#define BK_DEFAULT_RETENTION_TEXT 160

/* Return the node's data, which is stored in `text` and is empty if nothing is set. */
struct bk_bytes bk_default_retention_encode(const struct bk_default_retention
						*d,
    char text[BK_DEFAULT_RETENTION_TEXT]);
/* Fill the unset values from the node's data. Invalid and unknown lines are ignored. */
void bk_default_retention_fill(struct bk_default_retention *d,
    struct bk_bytes data);
/* Do the same with the cluster's node, blocking. A missing or corrupt node sets nothing. */
enum bk_status bk_default_retention_read(const struct bk_tree *tree,
    struct bk_default_retention *d);

#endif
