/*
 * watch_table.h - the watches that are set in a metadata store, by path.
 *
 * An event moves the matching watches to a queue, and the backend runs their
 * callbacks later. As in ZooKeeper, each watch fires only once. A node watch
 * fires when the node is created, changed or deleted. A child watch fires when
 * the list of children changes or the node is deleted.
 */
#ifndef BK_WATCH_TABLE_H
#define BK_WATCH_TABLE_H

#include "meta/store/meta.h"

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

enum bk_watch_kind { BK_WATCH_NODE, BK_WATCH_LIST };

/* A node's state at the time a watch was set on it. The fields are the sequence
 * numbers of three events: the node's creation, the last change to its data,
 * and the last change to its children. All are zero if the node did not
 * exist. */
struct bk_watch_seen {
	uint64_t created;
	uint64_t changed;
	uint64_t children;
};

struct bk_watch_path;

struct bk_watch_entry {
	TAILQ_ENTRY(bk_watch_entry) next;
	RB_ENTRY(bk_watch_entry) by_callback;
	struct bk_watch_path *set_on; /* NULL once the watch has fired. */
	struct bk_watch watch;
	enum bk_watch_kind kind;
	/* The event that fired the watch, to be passed to its callback. */
	enum bk_watch_event event;
	struct bk_watch_seen seen;
	char path[];
};
TAILQ_HEAD(bk_watch_list, bk_watch_entry);

struct bk_watches {
	/* Hash table (uthash) of the watches, keyed by path. */
	struct bk_watch_path *paths;
	struct bk_watch_list fired;
	/* The enabled watches, set or fired. Removing those of one callback
	 * thus does not have to visit the others. */
	RB_HEAD(bk_watch_callbacks, bk_watch_entry) callbacks;
	size_t n;     /* Number of watches that are set and have not fired. */
	size_t bytes; /* total path length of the watches that are set */
};

void bk_watches_init(struct bk_watches *t);
void bk_watches_fini(struct bk_watches *t);

/*
 * Set a watch, unless an identical one is set or its fn is NULL. Return 0, or
 * -1 when out of memory.
 */
int bk_watches_add(struct bk_watches *t, const char *path,
    enum bk_watch_kind kind, struct bk_watch watch,
    const struct bk_watch_seen *seen);

/* Remove all watches with this fn and arg, including watches that have fired
 * but whose callback has not run yet. */
void bk_watches_drop(struct bk_watches *t, bk_watch_cb *fn, void *arg);
/* Disable all watches with this fn and arg, so that their callbacks never run.
 * The ZooKeeper server holds a watch until it fires, so until then it still
 * counts towards the totals t->n and t->bytes. */
void bk_watches_retire(struct bk_watches *t, bk_watch_cb *fn, void *arg);

/* bk_watches_fire() queues the callbacks of the watches that match an event at
 * `path`. bk_watches_fire_all() queues the callbacks of all watches. */
void bk_watches_fire(struct bk_watches *t, const char *path,
    enum bk_watch_event event);
void bk_watches_fire_all(struct bk_watches *t, enum bk_watch_event event);

/* Call `judge` for each watch that is set. `judge` returns the event to fire,
 * or -1 to leave the watch set. */
typedef int bk_watch_compare_fn(void *arg, const struct bk_watch_entry *entry);
void bk_watches_compare(struct bk_watches *t, bk_watch_compare_fn *judge,
    void *arg);

/* Run the callback of the oldest watch that has fired. Return false if no
 * callback is waiting. */
bool bk_watches_deliver(struct bk_watches *t);

#endif
