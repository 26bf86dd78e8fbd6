/*
 * watch.h - tells the followed files of a process when to look for changes.
 *
 * All of them share one inotify instance, one timer and the listings of their
 * directories. The cost of an event or a timeout does not depend on the number of
 * watchers that it does not concern.
 */
#ifndef ADD_WATCH_H
#define ADD_WATCH_H

#include "bk-add/bk-ship/source/directory.h"
#include "loop/core/loop.h"

struct watch;

struct watcher {
	/* The caller sets these members, and may change `directories`. */
	struct directory **directories;
	size_t ndirectories;
	/* Called when a file `name` that the watcher has subscribed to has changed.
	 * `mask` is that of inotify(7). `name` is NULL if events were lost or a
	 * directory itself has changed. Return whether wake() must run. */
	bool (*concerns)(void *arg, const char *name, uint32_t mask);
	void (*wake)(void *arg);
	void *arg;
	/* While concerns() runs with a name, this is the directory of that file. */
	const struct directory *event_directory;

	/* The remaining members are private. */
	RB_ENTRY(watcher) by_due;
	int64_t due;
	uint64_t number;     /* The order in which watchers were added. */
	uint64_t last_event; /* The number of the last event that it got. */
	uint64_t last_round; /* The number of the last round that woke it. */
	struct subscription *subscriptions;
};

/* No watcher is woken before watch_start(), which returns 0, or -1 with errno. */
struct watch *watch_new(void);
int watch_start(struct watch *w, struct bk_loop *loop);
/* Remove all watchers and release all directories first. */
void watch_free(struct watch *w);

void watch_add(struct watch *w, struct watcher *watcher);
void watch_remove(struct watch *w, struct watcher *watcher);
/* Subscribe to the names in the watcher's present directories that consist of `len`
 * bytes of `prefix`, or continue them with a separator. An empty prefix selects all
 * names. */
void watch_subscribe(struct watch *w, struct watcher *watcher,
    const char *prefix, size_t len);
void watch_unsubscribe(struct watch *w, struct watcher *watcher);
/* Pass the queued events to concerns(). The watchers are woken later. */
void watch_read_events(struct watch *w);
/* Wake the watcher once, no later than at the monotonic time `due`. */
void watch_schedule(struct watch *w, struct watcher *watcher, int64_t due);
/* Wake the watcher in time to see changes that inotify does not report. That is
 * soon if `often` is true or one of its directories has no notifications. */
void watch_poll(struct watch *w, struct watcher *watcher, bool often);

/* Get a directory, which need not exist. */
struct directory *directory_acquire(struct watch *w, const char *path);
void directory_release(struct watch *w, struct directory *d);
/* Watch the directory, and bring its listing up to date. Return 0, or -1 with
 * errno. */
int directory_list(struct watch *w, struct directory *d);

#endif
