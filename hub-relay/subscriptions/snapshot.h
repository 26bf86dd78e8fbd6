/*
 * snapshot.h - saves and loads the whole state of a shard as REC_SNAP records.
 *
 * Each record is one piece of the snapshot. All pieces are appended to the
 * shard's log in one event loop iteration, so no other record comes between
 * them. A snapshot whose last piece is missing is ignored.
 */
#ifndef HUB_SNAPSHOT_H
#define HUB_SNAPSHOT_H

#include "hub-relay/persistence/record.h"
#include "hub-relay/subscriptions/producers.h"
#include "hub-relay/subscriptions/topics.h"

#define SNAPSHOT_PIECE (256 << 10)

/* The content of a snapshot. `extra` is opaque data for the caller's other
 * state. */
struct snapshot {
	struct topics *topics;
	struct producers *producers;
	struct bk_bytes extra;
};

/* Encode a snapshot and pass each piece to put(). Return 0, or -1 when out of
 * memory or when put() fails. */
typedef int snapshot_put_fn(void *arg, const struct record *piece);
int snapshot_write(const struct snapshot *s, snapshot_put_fn *put, void *arg);

/*
 * A loader restores a snapshot into `topics` and `producers`, which must be
 * empty. Pass the snapshot's records to snapshot_load() in order. After the
 * last one, the loader passes the saved snapshot.extra to extra().
 * snapshot_load() returns BK_OK, BK_EBADMETA for a malformed record, or
 * BK_ENOMEM.
 */
struct snapshot_loader;
struct snapshot_loader *snapshot_loader_new(struct topics *topics,
    struct producers *producers,
    enum bk_status (*extra)(void *arg, struct bk_bytes saved), void *arg);
enum bk_status snapshot_load(struct snapshot_loader *l,
    const struct record *piece);
void snapshot_loader_free(struct snapshot_loader *l);

#endif
