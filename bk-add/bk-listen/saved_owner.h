/* saved_owner.h - the log and cluster to which saved lines belong, and the names of their files. */
#ifndef ADD_SAVED_OWNER_H
#define ADD_SAVED_OWNER_H

#include "bk-add/writer/conf/options.h"

#include <limits.h>

#define SAVED_DIR_SIZE (PATH_MAX - NAME_MAX - 1)

struct saved_owner {
	const struct options *o;
	char cluster[PATH_MAX]; /* The cluster's URI. */
	char *instance; /* Its instance id, or NULL while that is unknown. */
	char dir[SAVED_DIR_SIZE]; /* "" if there is no state directory. */
	bool is_in_user_dir;      /* False if systemd provides the directory. */
	char prefix[24];          /* The start of the files' names. */
};

void saved_owner_init(struct saved_owner *owner, const struct options *o);
/* Return whether a file of this name in the owner's directory is meant for its log. */
bool saved_owner_has_name(const struct saved_owner *owner, const char *name);
/* Create and lock an empty file with the next number. Return its descriptor, or -1 with errno. */
int saved_owner_create(const struct saved_owner *owner, char path[PATH_MAX]);

#endif
