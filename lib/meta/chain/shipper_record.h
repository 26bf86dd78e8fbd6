/*
 * shipper_record.h - the record by which "bk-ledger status" notices that a
 * shipper with -F or a bk-listen has died or cannot read its input; see bk-wire(7).
 *
 *   shippers/ID          the record, which the shipper rewrites periodically
 *   shippers/ID/running  an ephemeral node of the shipper
 *
 * The ephemeral node shows that the shipper runs, whatever the clocks say. Once it
 * is gone, the record's modification time shows for how long.
 *
 * A service that cannot start leaves a record named "HOST:UNIT", with an error, no
 * ephemeral node, and empty `logs` and `process`.
 */
#ifndef BK_SHIPPER_RECORD_H
#define BK_SHIPPER_RECORD_H

#include "meta/ledger/tree.h"

/* Suffixes for bk_tree_path(). The last two take the id. */
#define BK_SHIPPERS "-bk/shippers"
#define BK_SHIPPER_RECORD BK_SHIPPERS "/%s"
#define BK_SHIPPER_RUNNING BK_SHIPPER_RECORD "/running"

/* The SOURCE in the name of a bk-listen. */
#define BK_SHIPPER_LISTEN "listen"

struct bk_shipper_record {
	const char *name; /* "LOGS@HOST:SOURCE", in printable UTF-8. */
	const char *host;
	const char *logs;    /* The log's name, with "*" in place of %f. */
	const char *process; /* A lock owner string. */
	bool has_logs;       /* True if one of the logs is known to exist. */
	/* The number of starts since a run last was steady, and the store's time at the
	 * end of that run. Both are 0 during a steady run. */
	int64_t restarts, steady_ms;
	/* An error of the start, or one of the input that has lasted a minute. It is printable
	 * UTF-8, or NULL. */
	const char *input_error;
};

/* Append the record to `out`. Return 0, or -1 with errno set to ENOMEM, or to
 * EINVAL if the decoder would refuse the record. */
int bk_shipper_record_encode(const struct bk_shipper_record *r,
    struct bk_buf *out);
/* Return false if the record is invalid or of a newer version. Its strings point into
 * `data`. */
bool bk_shipper_record_decode(struct bk_bytes data,
    struct bk_shipper_record *r);
#define BK_SHIPPER_ID_SIZE 17
/* Derive the name of a record's node from `key`. */
void bk_shipper_record_id(const char *key, char id[BK_SHIPPER_ID_SIZE]);
/* Delete both nodes, blocking. A shipper that still runs creates them again. */
enum bk_status bk_shipper_record_remove(const struct bk_tree *tree,
    const char *id);

#endif
