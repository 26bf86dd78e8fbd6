/*
 * rights.h - what a known peer may do, as words behind its key:
 *
 *	add[=NAME] read[=NAME]              entries, at a bookie
 *	publish[=TOPIC] subscribe[=TOPIC]   messages, at a hub
 *	admin                               lists and rules of a hub
 *	relay                               what hubs say to each other
 *
 * NAME, of ledgers, and TOPIC are a name, or a pattern of sh. Without a word,
 * everything.
 */
#ifndef BK_RIGHTS_H
#define BK_RIGHTS_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>

enum bk_right {
	BK_MAY_ADD,
	BK_MAY_READ,
	BK_MAY_PUBLISH,
	BK_MAY_SUBSCRIBE, /* the last that can be limited to names */
	BK_MAY_ADMIN,
	BK_MAY_RELAY,
	BK_NRIGHTS
};

struct bk_rights {
	struct bk_grant *all;
	size_t n;
};

/* 0, or -1 with errno: EINVAL there is no such word, or it takes no name. text is
 * changed. */
int bk_rights_parse(struct bk_rights *r, char *text);
void bk_rights_fini(struct bk_rights *r);
/* name is that of a topic or a ledger, or empty: about no particular one. */
bool bk_rights_allow(const struct bk_rights *r, enum bk_right right,
    struct bk_bytes name);
/* Whether they allow it for some names only. */
bool bk_rights_by_name(const struct bk_rights *r, enum bk_right right);
/* Whether a name is this one, or fits it as a pattern of sh: "[::1]:3181" would not
 * fit itself. */
bool bk_name_fits(const char *pattern, const char *name);

#endif
