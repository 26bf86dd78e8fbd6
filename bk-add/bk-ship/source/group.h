/*
 * group.h - what the sources of one pattern share: that pattern, and a record of
 * what each of them has done with the files around it.
 *
 * A source must account for each matching file that is named like a version of it.
 * Such a file is called a duty of the source, and what the source does with it is its
 * fate. The scan that reads the file or leaves it out also records the fate here, so a
 * file cannot be assigned to a source that then ignores it.
 */
#ifndef ADD_GROUP_H
#define ADD_GROUP_H

#include "bk-add/writer/fs/fs.h"

#include <bsd/sys/tree.h>

struct source;

enum fate {
	FATE_NONE,      /* The source has nothing to do with the file. */
	FATE_UNDECIDED, /* The source is being rotated. */
	FATE_READ,      /* The file holds a generation. */
	FATE_COPY,      /* A generation has all of its lines. */
	FATE_EMPTY,     /* The source will examine it once it has content. */
	FATE_OLD,       /* It has not changed since the pattern's first run. */
	FATE_EARLIER,   /* It has not changed since a run accounted for it. */
	FATE_WARNED,    /* A warning has named it. */
	FATE_POSTPONED, /* The source cannot work at present. */
};

enum membership {
	MEMBER_NOT,   /* The file does not match the pattern. */
	MEMBER_MATCH, /* It matches, and has no log of its own. */
	/* It has a log of its own, or is named like a version of another source. */
	MEMBER_SOURCE,
};

/* Whether the sources whose files may move to a path have found their positions. */
enum readiness { RELATIVES_READY, RELATIVES_PENDING, RELATIVES_FAILED };

/* The callbacks with which a source queries the others. `name` is a file in its directory. */
struct group_ops {
	enum membership (
	    *classify)(void *arg, const char *source, const char *name);
	/* Return the source of that file or of its uncompressed name, or NULL. */
	struct source *(
	    *find)(void *arg, const struct source *s, const char *name);
	/* Call each() for the matching files in other directories that have this inode, and are
	 * named after `s`. With `is_urgent`, do not rely on the last scan of the pattern. */
	void (*each_moved)(void *arg, const struct source *s, uint64_t inode,
	    bool is_urgent, void (*each)(void *arg, const char *path),
	    void *each_arg);
	/* The original of `s` is a source that it is named after, as app.1.log is after
	 * app.log. find_original() returns NULL unless that has been started. */
	bool (*has_original)(void *arg, const struct source *s);
	struct source *(*find_original)(void *arg, const struct source *s);
	/* Check the originals, and optionally the siblings; see names_are_siblings(). */
	enum readiness (*check_relatives)(void *arg, const struct source *s,
	    bool includes_siblings);
	/* Return whether all sources have tried to find their positions. If not, this may
	 * set s->is_suspended. */
	bool (*may_decide)(void *arg, struct source *s);
};

struct source_group {
	/* The caller sets these members. */
	const struct group_ops *ops;
	void *arg;
	int64_t first_run; /* The file time of the pattern's first run. */

	RB_HEAD(records, record) records;
};

/* Return the next source after `previous`, which is NULL at first, whose last scan
 * gave the file a fate. Return NULL if there is no other. */
struct source *group_next_source(struct source_group *group,
    const struct file_info *info, const struct source *previous);
/* Return whether a source other than `s` has a generation in the file. */
bool group_reads_elsewhere(const struct source *s,
    const struct file_info *info);
/* Return what the source does with the matching file `path`. */
enum fate source_fate(struct source *s, const char *path,
    const struct file_info *info);

#endif
