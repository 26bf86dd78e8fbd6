/* cookiefile.h - reads and writes a directory's cookie, DIR/current/VERSION. */
#ifndef BOOKIE_COOKIEFILE_H
#define BOOKIE_COOKIEFILE_H

#include "base/buf.h"
#include "base/status.h"
#include "meta/bookie/registry.h"

#include <stdbool.h>

/* The state of a directory, as found by cookiefile_read(). */
struct cookiefile {
	bool exists;   /* The VERSION file was read into `cookie`. */
	bool has_data; /* The directory holds data besides VERSION. */
	struct bk_cookie cookie;
};

/* Examine dir without changing it. Return BK_OK, BK_ECONFIG if VERSION is not a
 * valid cookie, or BK_ESYS with errno set. */
enum bk_status cookiefile_read(const char *dir, struct cookiefile *f);
void cookiefile_fini(struct cookiefile *f);
/*
 * Create dir/current with its parents, and durably write VERSION. Return 0, or
 * -1 with errno set.
 */
int cookiefile_write(const char *dir, struct bk_bytes text);

#endif
