/* cookiefile.h - reads and writes a directory's cookie, DIR/current/VERSION. */
#ifndef BOOKIE_COOKIEFILE_H
#define BOOKIE_COOKIEFILE_H

#include "base/buf.h"
#include "base/status.h"
#include "meta/bookie/registry.h"

/* The state of a directory, as found by cookiefile_read(). */
struct cookiefile {
	bool exists;   /* The cookie file VERSION exists; see `cookie`. */
	bool has_data; /* The directory holds data besides VERSION. */
	struct bk_cookie cookie;
};

/* Read the cookie file DIR/current/VERSION, and check whether the directory
 * holds data. Return BK_OK, BK_ECONFIG if the file is not a valid cookie, or
 * BK_ESYS with errno set. */
enum bk_status cookiefile_read(const char *dir, struct cookiefile *f);
void cookiefile_fini(struct cookiefile *f);
/*
 * Create DIR/current with its parents, and durably write `text` to the cookie
 * file VERSION in it. Return 0, or -1 with errno set.
 */
int cookiefile_write(const char *dir, struct bk_bytes text);

#endif
