/*
 * snapshot.h - the whole state of a shard as REC_SNAP records, written in one
 * turn of the loop, so that nothing stands between them. A snapshot without its
 * last piece does not exist.
 */
#ifndef HUB_SNAPSHOT_H
#define HUB_SNAPSHOT_H

#include "hub-relay/persistence/record.h"
#include "hub-relay/subscriptions/producers.h"
#include "hub-relay/subscriptions/topics.h"

#define SNAPSHOT_PIECE (256 << 10)

/* What is in it. more: bytes of the caller's, for what else he has. */
struct snapshot {
	struct topics *topics;
	struct producers *producers;
	struct bk_bytes extra;
};

/* Hand over each piece as a record to put; 0, or -1 (ENOMEM, or put()'s). */
typedef int snapshot_put_fn(void *arg, const struct record *piece);
int snapshot_write(const struct snapshot *s, snapshot_put_fn *put, void *arg);

/* Take in the pieces, in order, into empty tables. extra() gets the caller's bytes
 * behind the last. BK_OK: go on with the next record; EBADMETA. */
struct snapshot_loader;
struct snapshot_loader *snapshot_loader_new(struct topics *topics,
    struct producers *producers,
    enum bk_status (*extra)(void *arg, struct bk_bytes saved), void *arg);
enum bk_status snapshot_load(struct snapshot_loader *l,
    const struct record *piece);
void snapshot_loader_free(struct snapshot_loader *l);

#endif
