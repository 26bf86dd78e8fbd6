/*
 * guards.h - finds security settings that are valid but do not protect what
 * they appear to protect. The option -t, startup, a reload and "bk-ledger
 * config" all call bk_guards_check(), so that they print the same warnings.
 */
#ifndef BK_GUARDS_H
#define BK_GUARDS_H

#include "base/log/log.h"
#include "crypto/trust.h"

#include <stddef.h>

/* The daemon whose settings are checked. */
struct bk_guards {
	enum { BK_GUARDS_ANY, BK_GUARDS_BOOKIE, BK_GUARDS_HUB } daemon;
	const char *advertise; /* The value of --advertise, or NULL. */
	/* True if it has neither a "listen" nor an "advertise" value. */
	bool lacks_address;
	bool has_regions; /* True for a hub with --peer. */
	/* The addresses on which the daemon listens, if they are known. */
	const char *const *listen;
	size_t nlisten;
};

/* Return whether `name` is one of the key, peers and TLS settings. */
bool bk_guards_is_setting(const char *name);
/* Log a warning for each ineffective setting in `trust`. If a certificate or CA
 * is outside its validity period, log that at the level `dates` and return -1.
 * Otherwise return 0. */
int bk_guards_check(const struct bk_guards *g, const struct bk_trust *trust,
    enum bk_severity dates);

#endif
