/* watch.c - dispatches inotify events and timeouts to the watchers. */
#include "bk-add/bk-ship/source/watch.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/source/names.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/param.h>

/* After reading events, let further ones accumulate for this long. */
#define EVENT_PAUSE (5 * BK_MS)
#define EVENTS_SIZE 65536
#define EVENT_MAX (sizeof(struct inotify_event) + NAME_MAX + 1)
/* This many reads empty a queue of inotify's default size. */
#define READS_MAX 80
#define POLL_OFTEN (250 * BK_MS)
#define POLL_SELDOM (5 * BK_SECOND)
/* Many watchers lengthen POLL_SELDOM, so that their idle cost stays the same. */
#define WATCHERS_PER_PERIOD 50
#define FNV_START 0xcbf29ce484222325U
#define FNV_PRIME 0x100000001b3U

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

struct subscription {
	const struct directory *directory;
	uint64_t prefix; /* Its FNV-1a hash. */
	uint64_t number;
	struct watcher *watcher;
	struct subscription *next; /* The watcher's next one. */
	RB_ENTRY(subscription) link;
};

struct watch {
	int fd; /* The inotify instance, or -1 if none is available. */
	struct bk_fd *events;
	struct bk_timer *timer;
	int64_t due, nwatchers;
	uint64_t numbers, nevents, rounds; /* Counters that only grow. */
	bool warned; /* True once a limit of inotify was reported. */
	RB_HEAD(watchers, watcher) watchers;
	RB_HEAD(subscriptions, subscription) subscriptions;
	RB_HEAD(directory_paths, directory) paths;
	RB_HEAD(directory_wds, directory) wds;
};

static int
by_due(const struct watcher *a, const struct watcher *b)
{
	return (a->due != b->due ? ORDER(a->due, b->due) :
				   ORDER(a->number, b->number));
}

static int
by_prefix(const struct subscription *a, const struct subscription *b)
{
	if (a->directory != b->directory)
		return (
		    ORDER((uintptr_t)a->directory, (uintptr_t)b->directory));
	return (a->prefix != b->prefix ? ORDER(a->prefix, b->prefix) :
					 ORDER(a->number, b->number));
}

static int
by_path(const struct directory *a, const struct directory *b)
{
	return (strcmp(a->path, b->path));
}

/* Two paths of one directory share a watch descriptor. */
static int
by_wd(const struct directory *a, const struct directory *b)
{
	return (a->wd != b->wd ? ORDER(a->wd, b->wd) : by_path(a, b));
}

RB_PROTOTYPE(watchers, watcher, by_due, by_due)
RB_GENERATE(watchers, watcher, by_due, by_due)
RB_PROTOTYPE(subscriptions, subscription, link, by_prefix)
RB_GENERATE(subscriptions, subscription, link, by_prefix)
RB_PROTOTYPE(directory_paths, directory, by_path, by_path)
RB_GENERATE(directory_paths, directory, by_path, by_path)
RB_PROTOTYPE(directory_wds, directory, by_wd, by_wd)
RB_GENERATE(directory_wds, directory, by_wd, by_wd)

/* The functions below wake the watchers. */

static void
set_timer(struct watch *w, int64_t due)
{
	if (w->timer == NULL || due >= w->due)
		return;
	w->due = due;
	bk_timer_set(w->timer, MAX(0, due - bk_clock_now()));
}

static void
set_due(struct watch *w, struct watcher *watcher, int64_t due)
{
	(void)RB_REMOVE(watchers, &w->watchers, watcher);
	watcher->due = due;
	(void)RB_INSERT(watchers, &w->watchers, watcher);
}

/* Wake each watcher at most once, so that the event loop keeps running. */
static void
wake_due(struct watch *w)
{
	int64_t now = bk_clock_now();
	struct watcher *at;

	w->rounds++;
	while (
	    (at = RB_MIN(watchers, &w->watchers)) != NULL && at->due <= now) {
		if (at->last_round == w->rounds) {
			set_due(w, at, now + 1);
			continue;
		}
		at->last_round = w->rounds;
		set_due(w, at, BK_FOREVER);
		at->wake(at->arg);
	}
	if (at != NULL)
		set_timer(w, at->due);
}

static void
on_timer(void *arg)
{
	struct watch *w = arg;

	w->due = BK_FOREVER;
	if (w->events != NULL)
		bk_fd_want(w->events, BK_READABLE);
	wake_due(w);
}

void
watch_schedule(struct watch *w, struct watcher *watcher, int64_t due)
{
	if (due < watcher->due)
		set_due(w, watcher, due);
	set_timer(w, due);
}

void
watch_poll(struct watch *w, struct watcher *watcher, bool often)
{
	int64_t period;

	for (size_t i = 0; i < watcher->ndirectories; i++)
		often |= !watcher->directories[i]->notifies;
	/* Round the time, so that one timeout serves all watchers. */
	period = often ? POLL_OFTEN :
			 POLL_SELDOM * (1 + w->nwatchers / WATCHERS_PER_PERIOD);
	watch_schedule(w, watcher, (bk_clock_now() / period + 1) * period);
}

/* The functions below pass each event to its subscribers. */

static uint64_t
hash_byte(uint64_t hash, char c)
{
	return ((hash ^ (uint8_t)c) * FNV_PRIME);
}

void
watch_subscribe(struct watch *w, struct watcher *watcher, const char *prefix,
    size_t len)
{
	struct subscription key = {.prefix = FNV_START,
	    .number = watcher->number,
	    .watcher = watcher};
	struct subscription *s;

	for (size_t i = 0; i < len; i++)
		key.prefix = hash_byte(key.prefix, prefix[i]);
	for (size_t i = 0; i < watcher->ndirectories; i++) {
		key.directory = watcher->directories[i];
		if (RB_FIND(subscriptions, &w->subscriptions, &key) != NULL)
			continue;
		s = xmalloc(sizeof(*s));
		*s = key;
		s->next = watcher->subscriptions;
		watcher->subscriptions = s;
		(void)RB_INSERT(subscriptions, &w->subscriptions, s);
	}
}

void
watch_unsubscribe(struct watch *w, struct watcher *watcher)
{
	struct subscription *s;

	while ((s = watcher->subscriptions) != NULL) {
		watcher->subscriptions = s->next;
		(void)RB_REMOVE(subscriptions, &w->subscriptions, s);
		free(s);
	}
}

/* Pass an event to the subscribers of key->prefix in key->directory. An event
 * without a name goes to all subscribers in that directory. */
static void
notify(struct watch *w, struct subscription *key, const char *name,
    uint32_t mask)
{
	for (struct subscription *s =
		 RB_NFIND(subscriptions, &w->subscriptions, key);
	     s != NULL && s->directory == key->directory &&
	     (name == NULL || s->prefix == key->prefix);
	     s = RB_NEXT(subscriptions, &w->subscriptions, s)) {
		struct watcher *watcher = s->watcher;

		if (watcher->last_event == w->nevents)
			continue;
		watcher->last_event = w->nevents;
		watcher->event_directory = key->directory;
		if (watcher->concerns(watcher->arg, name, mask))
			set_due(w, watcher, 0);
	}
}

static void
notify_directory(struct watch *w, const struct directory *d,
    const struct inotify_event *e)
{
	struct subscription key = {.directory = d};
	const char *at = e->name;

	if (e->len == 0) {
		notify(w, &key, NULL, e->mask);
		return;
	}
	for (key.prefix = FNV_START;;
	     key.prefix = hash_byte(key.prefix, *at++)) {
		if (at == e->name || *at == '\0' || names_is_separator(*at))
			notify(w, &key, e->name, e->mask);
		if (*at == '\0')
			break;
	}
}

/* Return the first directory whose watch descriptor is at least `wd`, or NULL. */
static struct directory *
first_with_wd(struct watch *w, int wd)
{
	struct directory key = {.path = (char *)"", .wd = wd};

	return (RB_NFIND(directory_wds, &w->wds, &key));
}

static void
dispatch(struct watch *w, const struct inotify_event *e)
{
	bool overflow = (e->mask & IN_Q_OVERFLOW) != 0;

	w->nevents++;
	for (struct directory *d = first_with_wd(w, e->wd);
	     d != NULL && (overflow || d->wd == e->wd);
	     d = RB_NEXT(directory_wds, &w->wds, d))
		notify_directory(w, d, e);
}

void
watch_read_events(struct watch *w)
{
	alignas(struct inotify_event) char data[EVENTS_SIZE];
	const struct inotify_event *e;
	ssize_t n = EVENTS_SIZE;

	for (int reads = 0;
	     reads < READS_MAX && n > (ssize_t)(EVENTS_SIZE - EVENT_MAX) &&
	     (n = fs_notify_read(w->fd, data, sizeof(data))) > 0;
	     reads++) {
		for (ssize_t i = 0; i < n; i += (ssize_t)(sizeof(*e) + e->len))
			dispatch(w,
			    e = (const struct inotify_event *)(data + i));
		set_timer(w, bk_clock_now() + EVENT_PAUSE);
	}
}

static void
on_events(void *arg, int fd, int what)
{
	struct watch *w = arg;

	(void)fd;
	(void)what;
	watch_read_events(w);
	bk_fd_want(w->events, 0);
	set_timer(w, bk_clock_now() + EVENT_PAUSE);
	wake_due(w);
}

/* The functions below create and free the watch and its parts. */

struct watch *
watch_new(void)
{
	struct watch *w = xcalloc(1, sizeof(*w));

	w->fd = fs_notify_open();
	w->due = BK_FOREVER;
	return (w);
}

int
watch_start(struct watch *w, struct bk_loop *loop)
{
	w->timer = xnonnull(bk_timer_new(loop, on_timer, w));
	if ((w->fd != -1 &&
		(w->events = bk_fd_new(loop, w->fd, BK_READABLE, on_events,
		     w)) == NULL))
		return (-1);
	set_timer(w, 0);
	return (0);
}

void
watch_free(struct watch *w)
{
	if (w == NULL)
		return;
	bk_fd_free(w->events);
	bk_timer_free(w->timer);
	if (w->fd != -1)
		fs_close(w->fd);
	free(w);
}

void
watch_add(struct watch *w, struct watcher *watcher)
{
	watcher->due = BK_FOREVER;
	watcher->number = ++w->numbers;
	(void)RB_INSERT(watchers, &w->watchers, watcher);
	w->nwatchers++;
}

void
watch_remove(struct watch *w, struct watcher *watcher)
{
	assert(w->nwatchers > 0);
	watch_unsubscribe(w, watcher);
	(void)RB_REMOVE(watchers, &w->watchers, watcher);
	w->nwatchers--;
}

struct directory *
directory_acquire(struct watch *w, const char *path)
{
	struct directory key = {.path = (char *)path};
	struct directory *d = RB_FIND(directory_paths, &w->paths, &key);

	if (d == NULL) {
		d = xcalloc(1, sizeof(*d));
		d->path = xstrdup(path);
		d->wd = -1;
		(void)RB_INSERT(directory_paths, &w->paths, d);
		(void)RB_INSERT(directory_wds, &w->wds, d);
	}
	d->users++;
	return (d);
}

/* Replace the directory's inotify watch. */
static void
set_wd(struct watch *w, struct directory *d, int wd)
{
	const struct directory *other;
	int old = d->wd;

	(void)RB_REMOVE(directory_wds, &w->wds, d);
	d->wd = wd;
	(void)RB_INSERT(directory_wds, &w->wds, d);
	if (old != -1 &&
	    ((other = first_with_wd(w, old)) == NULL || other->wd != old))
		fs_notify_remove(w->fd, old);
}

void
directory_release(struct watch *w, struct directory *d)
{
	assert(d->users > 0);
	if (--d->users > 0)
		return;
	set_wd(w, d, -1);
	(void)RB_REMOVE(directory_wds, &w->wds, d);
	(void)RB_REMOVE(directory_paths, &w->paths, d);
	directory_clear(d);
	free(d->path);
	free(d);
}

int
directory_list(struct watch *w, struct directory *d)
{
	int wd;

	if (directory_is_current(d))
		return (0);
	if ((wd = fs_notify_add(w->fd, d->path)) == -1 && errno == ENOSPC &&
	    !w->warned) {
		w->warned = true;
		bk_log(BK_LOG_WARNING,
		    "%s: the limit fs.inotify.max_user_watches is reached; "
		    "polling this and further directories instead",
		    d->path);
	}
	set_wd(w, d, wd);
	d->notifies = wd != -1 && fs_notifies_all(d->path);
	return (directory_read(d));
}
