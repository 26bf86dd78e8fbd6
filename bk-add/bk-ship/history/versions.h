/* versions.h - finds the files whose names make them rotated versions of a source. */
#ifndef ADD_VERSIONS_H
#define ADD_VERSIONS_H

#include "bk-add/bk-ship/source/source.h"

enum listing {
	LISTING_COMPLETE,
	LISTING_CHANGED, /* A file may have been missed while it was being renamed. */
	LISTING_FAILED,
};

/* `is_certain` is false if another program could use the name too, as with app.1.log. */
typedef void versions_cb(void *arg, const char *path,
    const struct file_info *info, bool is_certain);

/* Set the times of the first run in s->horizon.past, after a seek without a position. */
void versions_note_first_run(struct source *s);
/* Record in s->horizon.past whether an import's listing has files that are not certain. */
void versions_note_left_out(struct source *s, bool has_any);
/* Call each() once for every version that precedes the first run and is not empty. Omit those
 * that the source reads, and those that a complete import covers. */
enum listing versions_each_older(struct source *s, versions_cb *each,
    void *arg);

#endif
