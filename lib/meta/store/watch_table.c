/* watch_table.c - a hash table of watches, and the queue of fired watches. */
#include "meta/store/watch_table.h"

#include <stdlib.h>
#include <string.h>

/* Keep uthash from exiting when out of memory. It then skips the insertion and
 * leaves hh.tbl NULL. */
#define HASH_NONFATAL_OOM 1
#include <uthash.h>

struct bk_watch_path {
	UT_hash_handle hh;
	struct bk_watch_list list;
	char path[];
};

/* Order the watches by callback, and then by address. If `a` is set on no path, it
 * is a search key, and matches any watch with its callback. */
static int
compare_callbacks(const struct bk_watch_entry *a,
    const struct bk_watch_entry *b)
{
	uintptr_t x = (uintptr_t)a->watch.arg, y = (uintptr_t)b->watch.arg;

	if (x == y) {
		x = (uintptr_t)a->watch.fn;
		y = (uintptr_t)b->watch.fn;
	}
	if (x == y && a->set_on != NULL) {
		x = (uintptr_t)a;
		y = (uintptr_t)b;
	}
	return ((x > y) - (x < y));
}

/* RB_GENERATE_STATIC needs the macro __unused, which libbsd does not define. */
RB_GENERATE_INTERNAL(bk_watch_callbacks, bk_watch_entry, by_callback,
    compare_callbacks, __attribute__((unused)) static)

/* Return any watch with this callback, or NULL. */
static struct bk_watch_entry *
find_callback(struct bk_watches *t, bk_watch_cb *fn, void *arg)
{
	struct bk_watch_entry key = {.watch = {fn, arg}};

	return (RB_FIND(bk_watch_callbacks, &t->callbacks, &key));
}

static void
set_callback(struct bk_watches *t, struct bk_watch_entry *entry,
    struct bk_watch watch)
{
	if (entry->watch.fn != NULL)
		(void)RB_REMOVE(bk_watch_callbacks, &t->callbacks, entry);
	entry->watch = watch;
	if (watch.fn != NULL)
		(void)RB_INSERT(bk_watch_callbacks, &t->callbacks, entry);
}

void
bk_watches_init(struct bk_watches *t)
{
	memset(t, 0, sizeof(*t));
	TAILQ_INIT(&t->fired);
}

static void
drop_path(struct bk_watches *t, struct bk_watch_path *p)
{
	HASH_DEL(t->paths, p);
	free(p);
}

static void
unlink_entry(struct bk_watches *t, struct bk_watch_path *p,
    struct bk_watch_entry *entry)
{
	TAILQ_REMOVE(&p->list, entry, next);
	entry->set_on = NULL;
	t->n--;
	t->bytes -= strlen(entry->path);
}

static void
free_list(struct bk_watch_list *list)
{
	struct bk_watch_entry *entry;

	while ((entry = TAILQ_FIRST(list)) != NULL) {
		TAILQ_REMOVE(list, entry, next);
		free(entry);
	}
}

void
bk_watches_fini(struct bk_watches *t)
{
	struct bk_watch_path *p, *tmp;

	HASH_ITER(hh, t->paths, p, tmp) {
		free_list(&p->list);
		drop_path(t, p);
	}
	free_list(&t->fired);
	bk_watches_init(t);
}

static struct bk_watch_path *
find_path(struct bk_watches *t, const char *path)
{
	struct bk_watch_path *p;

	HASH_FIND_STR(t->paths, path, p);
	return (p);
}

static struct bk_watch_path *
add_path(struct bk_watches *t, const char *path)
{
	size_t len = strlen(path) + 1;
	struct bk_watch_path *p;

	p = calloc(1, sizeof(*p) + len);
	if (p == NULL)
		return (NULL);
	memcpy(p->path, path, len);
	TAILQ_INIT(&p->list);
	HASH_ADD_STR(t->paths, path, p);
	if (p->hh.tbl == NULL) {
		free(p);
		return (NULL);
	}
	return (p);
}

static bool
same_watch(const struct bk_watch *a, const struct bk_watch *b)
{
	return (a->fn == b->fn && a->arg == b->arg);
}

static struct bk_watch_entry *
find_entry(struct bk_watch_path *p, enum bk_watch_kind kind,
    const struct bk_watch *watch)
{
	struct bk_watch_entry *entry;

	TAILQ_FOREACH(entry, &p->list, next) {
		if (entry->kind == kind && same_watch(&entry->watch, watch))
			return (entry);
	}
	return (NULL);
}

int
bk_watches_add(struct bk_watches *t, const char *path, enum bk_watch_kind kind,
    struct bk_watch watch, const struct bk_watch_seen *seen)
{
	size_t len = strlen(path);
	struct bk_watch_entry *entry;
	struct bk_watch_path *p;

	if (watch.fn == NULL)
		return (0);
	p = find_path(t, path);
	if (p == NULL)
		p = add_path(t, path);
	if (p == NULL)
		return (-1);
	entry = find_entry(p, kind, &watch);
	/* The ZooKeeper server still holds a disabled watch. It keeps one watch per
	 * path and kind, so reusing the entry avoids counting that watch twice. */
	if (entry == NULL)
		entry = find_entry(p, kind, &BK_NO_WATCH);
	if (entry == NULL) {
		entry = calloc(1, sizeof(*entry) + len + 1);
		if (entry == NULL) {
			if (TAILQ_EMPTY(&p->list))
				drop_path(t, p);
			return (-1);
		}
		memcpy(entry->path, path, len + 1);
		entry->set_on = p;
		entry->kind = kind;
		TAILQ_INSERT_TAIL(&p->list, entry, next);
		t->n++;
		t->bytes += len;
	}
	set_callback(t, entry, watch);
	entry->seen = *seen;
	return (0);
}

static void
drop_entry(struct bk_watches *t, struct bk_watch_entry *entry)
{
	struct bk_watch_path *p = entry->set_on;

	set_callback(t, entry, BK_NO_WATCH);
	if (p == NULL) {
		TAILQ_REMOVE(&t->fired, entry, next);
	} else {
		unlink_entry(t, p, entry);
		if (TAILQ_EMPTY(&p->list))
			drop_path(t, p);
	}
	free(entry);
}

void
bk_watches_drop(struct bk_watches *t, bk_watch_cb *fn, void *arg)
{
	struct bk_watch_entry *entry;

	while ((entry = find_callback(t, fn, arg)) != NULL)
		drop_entry(t, entry);
}

void
bk_watches_retire(struct bk_watches *t, bk_watch_cb *fn, void *arg)
{
	struct bk_watch_entry *entry;

	while ((entry = find_callback(t, fn, arg)) != NULL) {
		if (entry->set_on != NULL)
			set_callback(t, entry, BK_NO_WATCH);
		else
			drop_entry(t, entry);
	}
}

static bool
event_matches(enum bk_watch_event event, enum bk_watch_kind kind)
{
	switch (event) {
	case BK_WATCH_CREATED:
	case BK_WATCH_CHANGED:
		return (kind == BK_WATCH_NODE);
	case BK_WATCH_CHILDREN:
		return (kind == BK_WATCH_LIST);
	case BK_WATCH_DELETED:
	case BK_WATCH_SESSION:
		break;
	}
	return (true);
}

static void
fire_entry(struct bk_watches *t, struct bk_watch_path *p,
    struct bk_watch_entry *entry, enum bk_watch_event event)
{
	unlink_entry(t, p, entry);
	entry->event = event;
	TAILQ_INSERT_TAIL(&t->fired, entry, next);
}

static void
fire_path(struct bk_watches *t, struct bk_watch_path *p,
    enum bk_watch_event event)
{
	struct bk_watch_entry *entry, *next;

	TAILQ_FOREACH_SAFE(entry, &p->list, next, next) {
		if (event_matches(event, entry->kind))
			fire_entry(t, p, entry, event);
	}
	if (TAILQ_EMPTY(&p->list))
		drop_path(t, p);
}

void
bk_watches_fire(struct bk_watches *t, const char *path,
    enum bk_watch_event event)
{
	struct bk_watch_path *p = find_path(t, path);

	if (p != NULL)
		fire_path(t, p, event);
}

void
bk_watches_fire_all(struct bk_watches *t, enum bk_watch_event event)
{
	struct bk_watch_path *p, *tmp;

	HASH_ITER(hh, t->paths, p, tmp)
		fire_path(t, p, event);
}

void
bk_watches_compare(struct bk_watches *t, bk_watch_compare_fn *judge, void *arg)
{
	struct bk_watch_path *p, *next_path;
	struct bk_watch_entry *entry, *next;
	int event;

	HASH_ITER(hh, t->paths, p, next_path) {
		TAILQ_FOREACH_SAFE(entry, &p->list, next, next) {
			event = judge(arg, entry);
			if (event != -1)
				fire_entry(t, p, entry,
				    (enum bk_watch_event)event);
		}
		if (TAILQ_EMPTY(&p->list))
			drop_path(t, p);
	}
}

bool
bk_watches_deliver(struct bk_watches *t)
{
	struct bk_watch_entry *entry = TAILQ_FIRST(&t->fired);

	if (entry == NULL)
		return (false);
	TAILQ_REMOVE(&t->fired, entry, next);
	if (entry->watch.fn != NULL) {
		(void)RB_REMOVE(bk_watch_callbacks, &t->callbacks, entry);
		entry->watch.fn(entry->watch.arg, entry->event, entry->path);
	}
	free(entry);
	return (true);
}
