/*
 * repl_state.h - what a shard knows of other regions: how far it has followed each,
 * how far each has followed it, and of each topic the last message from there, so
 * that none is stored twice. It is made again by the shard's log.
 */
#ifndef HUB_REPL_STATE_H
#define HUB_REPL_STATE_H

#include "base/status.h"
#include "hub-relay/persistence/record.h"
#include "hub-relay/subscriptions/topics.h"
#include "meta/hub/hub_tree.h"

#include <bsd/sys/queue.h>

struct region_state {
	LIST_ENTRY(region_state) next;
	char name[BK_REGION_NAME_MAX + 1];

	/* We follow it. */
	char instance[33];          /* which of that name; "": not heard yet */
	uint64_t id;                /* stands for that as a producer; 0: none */
	struct bk_shard_place from; /* up to there its log is in ours */
	uint64_t term, owner; /* of the shard there when we heard it last; 0 */
	int64_t newest_ms;    /* its time of the newest message from there */
	int64_t former_ms;    /* those up to then came of a former instance */
	uint64_t *last; /* by topic: the id there of its newest message here */
	uint32_t nlast;

	/* It follows us. */
	struct bk_shard_place confirmed; /* up to there it has our log */
	int64_t behind_ms;               /* since 1970: it lacks something; 0 */
	uint64_t mark;  /* repl_retention.c: messages before it did */
	bool is_ahead;  /* it had more than there is: for as long as we serve */
	bool is_logged; /* the log knows of it */
	bool is_dirty;  /* and not how far it is */
};

struct region_set {
	LIST_HEAD(, region_state) all;
};

void regions_fini(struct region_set *rs);
struct region_state *regions_find(const struct region_set *rs,
    struct bk_bytes name);
/* A new one; NULL when out of memory. */
struct region_state *regions_add(struct region_set *rs, struct bk_bytes name);
/* That of a producer, or NULL. */
struct region_state *regions_by_producer(const struct region_set *rs,
    uint64_t producer);
/* Where a REC_MSG of the log comes from, also if an earlier program wrote it; NULL:
 * it was published here. */
struct region_state *regions_source(const struct region_set *rs,
    const struct record *m);
/* It is another instance, made of a backup: ids mean other messages from now on,
 * but for those that are older than what we have. */
void region_renew(struct region_state *f, struct bk_bytes instance);

/* The newest message of a topic from there; 0: none. */
uint64_t region_last(const struct region_state *f, uint32_t topic);
/* 0, or -1 when out of memory. */
int region_record(struct region_state *f, uint32_t topic, uint64_t id);
void regions_forget_topic(struct region_set *rs, uint32_t topic);
/* A topic's newest message from each, as a Message's vector, appended; 0, or -1
 * ENOMEM. */
int regions_vector(const struct region_set *rs, uint32_t topic,
    struct bk_buf *out);

/*
 * As records. REC_REGION: name; body: bytes instance, then varints ledger and
 * entry of from, the same of held, behind_ms, newest_ms and former_ms, term and
 * owner; of the last four, two or all may be missing. REC_VECTOR: name; body:
 * varints, of each topic with messages from there its number less the one before,
 * and the newest's id. body is used for one call. put(): 0, or -1.
 */
typedef int region_put_fn(void *arg, const struct record *r);
int region_save(const struct region_state *f, struct bk_buf *body,
    region_put_fn *put, void *arg);
int region_save_vector(const struct region_state *f, struct bk_buf *body,
    region_put_fn *put, void *arg);
/* Either; BK_OK, EBADMETA or ENOMEM. */
enum bk_status regions_load(struct region_set *rs, const struct record *r);

#endif
