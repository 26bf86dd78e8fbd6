/*
 * unseen.h - remembers the matching files that inotify has reported, but that no scan
 * has found yet. Such a file may be deleted before it can be opened.
 */
#ifndef ADD_UNSEEN_H
#define ADD_UNSEEN_H

#include <bsd/sys/tree.h>
#include <stdint.h>

/* A set that is filled with zeros is empty. */
RB_HEAD(unseen, unseen_file);

/* Note an event about `path`. `mask` is that of inotify(7). Return whether the event is
 * the deletion or the renaming of an unseen file that was written to. */
bool unseen_note(struct unseen *set, const char *path, uint32_t mask);
/* Note that a scan has found `path`. */
void unseen_remove(struct unseen *set, const char *path);
void unseen_clear(struct unseen *set);

#endif
