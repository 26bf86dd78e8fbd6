/*
 * watch.h - tells the followed files of a process when to look for changes.
 *
 * All of them share one inotify instance, one timer and the listings of their
 * directories.
 */
#ifndef ADD_WATCH_H
#define ADD_WATCH_H

#include "bk-add/position/content.h"
#include "loop/core/loop.h"

struct watch;

struct directory {
	char *path;
	/* The regular files, as of the last directory_list(). Only the inode and
	 * the birth time in `info` stay valid. */
	struct directory_entry {
		char *name;
		struct file_info info;
	} * entries;
	size_t n;
	/* The attributes of the directory at that time; zero if it is absent. */
	struct file_info info;
	/* True if the directory had not changed for a moment before it was
	 * listed, so that the listing misses no file that was being renamed. */
	bool quiet;
	/* True if inotify reports the changes. It does not on NFS. */
	bool notifies;

	struct directory *next;
	size_t users;
	int wd;
};

struct watcher {
	/* The caller sets these members, and may change `directories`. */
	struct directory **directories;
	size_t ndirectories;
	/* Called when the file `name` in one of the directories has changed.
	 * `mask` is that of inotify(7). Return whether wake() must run. */
	bool (*concerns)(void *arg, const char *name, uint32_t mask);
	void (*wake)(void *arg);
	void *arg;

	struct watcher *next;
	int64_t due;
};

/* Return NULL if out of memory. No watcher is woken before watch_start(), which
 * returns 0, or -1 with errno. */
struct watch *watch_new(void);
int watch_start(struct watch *w, struct bk_loop *loop);
/* Remove all watchers and release all directories first. */
void watch_free(struct watch *w);

void watch_add(struct watch *w, struct watcher *watcher);
void watch_remove(struct watch *w, struct watcher *watcher);
/* Pass the queued events to concerns(). The watchers are woken later. */
void watch_read_events(struct watch *w);
/* Wake the watcher once, no later than at the monotonic time `due`. */
void watch_schedule(struct watch *w, struct watcher *watcher, int64_t due);
/* Wake the watcher in time to see changes that inotify does not report. That is
 * soon if `often` is true or one of its directories has no notifications. */
void watch_poll(struct watch *w, struct watcher *watcher, bool often);

/* Get a directory, which need not exist. Return NULL if out of memory. */
struct directory *directory_acquire(struct watch *w, const char *path);
void directory_release(struct watch *w, struct directory *d);
/* Bring the listing up to date. Return 0, or -1 with errno. */
int directory_list(struct watch *w, struct directory *d);
/* Return whether the listing is complete and still up to date. */
bool directory_is_current(const struct directory *d);

#endif
