/*
 * rights.h - the permissions of a peer, as listed after its key in the peers
 * file:
 *
 *	add[=NAME] read[=NAME]              add or read entries at a bookie
 *	publish[=TOPIC] subscribe[=TOPIC]   send or receive messages at a hub
 *	admin                               list and configure a hub's topics
 *	admin=NAME                          truncate, delete and configure a log
 *	monitor                             the part of admin that changes nothing
 *	relay                               send hub-to-hub requests
 *	own                                 append to and read the peer's own logs
 *	max-sessions=N max-logs=N max-watches=N   limits at a gate
 *	max-growth=SIZE                     metadata that a gate lets it add per day
 *
 * NAME (a named log) and TOPIC are literal names or shell patterns. A peer with
 * no listed rights has all rights. The own logs of the peer HOST are WORD.HOST,
 * and WORD.HOST.* with the host's dots as underscores; WORD has no dot.
 */
#ifndef BK_RIGHTS_H
#define BK_RIGHTS_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>

enum bk_right {
	BK_MAY_ADD,
	BK_MAY_READ,
	BK_MAY_PUBLISH,
	BK_MAY_SUBSCRIBE,
	BK_MAY_MANAGE, /* admin=NAME. The unlimited admin includes it. */
	/* The rights below cannot be limited to certain topics or named
	 * logs. */
	BK_MAY_ADMIN,
	BK_MAY_RELAY,
	BK_MAY_MONITOR,
	BK_NRIGHTS
};

enum bk_key_limit {
	BK_MAX_SESSIONS,
	BK_MAX_LOGS,
	BK_MAX_WATCHES,
	BK_NKEY_LIMITS
};

#define BK_HOST_MAX 64 /* Maximum length of the name of a peer with `own`. */

struct bk_rights {
	struct bk_grant *all;
	size_t n;
	/* The peer's name if it has the right `own`, otherwise NULL. */
	char *host;
	uint32_t limits[BK_NKEY_LIMITS]; /* 0 if the limit is not given. */
	uint64_t max_growth; /* In bytes, or 0 if it is not given. */
};

/* Parse a list of rights, modifying `text`. Returns 0, or -1 with errno. EINVAL
 * means that a right is unknown, or that it was given a name pattern but
 * takes none. If a pattern is valid but probably not what was meant, *mistake is
 * set to a static message. */
int bk_rights_parse(struct bk_rights *r, char *text, const char **mistake);
/* Like bk_rights_parse(), but also accept `own` if `host`, the peer's name, is
 * valid. */
int bk_rights_parse_for(struct bk_rights *r, const char *host, char *text,
    const char **mistake);
void bk_rights_fini(struct bk_rights *r);
/* Return whether the peer may only append to the logs for which it has `add`.
 * That applies to a peer with `own`, unless it also has the unlimited `admin`. */
bool bk_rights_append_only(const struct bk_rights *r);
/* Return the limit that r gives. The default is 1,000 sessions, 100,000 logs
 * and 100,000 watches for a peer with `own`, and UINT32_MAX for other peers. */
uint32_t bk_rights_limit(const struct bk_rights *r, enum bk_key_limit limit);
/* Return how many bytes of metadata the peer may add per day. The default is
 * 256 MiB for a peer with `own`, and UINT64_MAX for other peers. */
uint64_t bk_rights_max_growth(const struct bk_rights *r);
/* Return the word for a right or a limit, such as "add" or "max-logs". */
const char *bk_right_name(enum bk_right right);
const char *bk_key_limit_name(enum bk_key_limit limit);
/* Return whether a right can be limited to certain topics or named logs. */
bool bk_right_takes_name(enum bk_right right);
/* Return whether `host` can be the name of a peer with `own`. */
bool bk_host_name_valid(const char *host);
/* Return whether some log would be an own log of both hosts. */
bool bk_own_logs_overlap(const char *host, const char *other);
/* Return whether r grants a right for the topic or named log `name`. If `name`
 * is empty, return whether the right is granted for all topics or named
 * logs. */
bool bk_rights_allow(const struct bk_rights *r, enum bk_right right,
    struct bk_bytes name);
/* Return whether r grants everything that `other` grants. */
bool bk_rights_include(const struct bk_rights *r,
    const struct bk_rights *other);
/* Return whether both list the same rights in the same order. Limits may differ. */
bool bk_rights_equal(const struct bk_rights *r, const struct bk_rights *other);
/* Return whether r contains a grant of `right` that is limited to a name
 * pattern, such as "read=logs-*", or to the peer's own logs. */
bool bk_rights_by_name(const struct bk_rights *r, enum bk_right right);
/* Iterate over the name patterns for which r grants `right`. Return the pattern
 * with this index, counting from 0, or NULL if there are no more patterns. */
const char *bk_rights_pattern(const struct bk_rights *r, enum bk_right right,
    size_t index);
/* Return whether `name` equals `pattern` or matches it as a shell pattern. The
 * test for equality is needed because the brackets in "[::1]:3181" are special
 * in a shell pattern. */
bool bk_name_matches(const char *pattern, const char *name);

#endif
