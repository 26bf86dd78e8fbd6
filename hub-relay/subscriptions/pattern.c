/* pattern.c - keeps lists of patterns and compares topic names with them. */
#include "hub-relay/subscriptions/pattern.h"

#include "base/xalloc.h"
#include "crypto/rights.h"
#include "wire/hedwig/hedwig.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define SPECIAL "*?[\\"

bool
pattern_text_valid(struct bk_bytes text)
{
	return (text.len == 0 ||
	    (text.len <= BK_TOPIC_MAX &&
		memchr(text.data, '\0', text.len) == NULL));
}

struct pattern *
pattern_add(struct pattern_list *l, struct bk_bytes glob, struct bk_bytes grant)
{
	struct pattern *p = xcalloc(1, sizeof(*p) + glob.len + grant.len + 2);

	if (glob.len > 0)
		memcpy(p->glob, glob.data, glob.len);
	if (grant.len > 0)
		memcpy(p->glob + glob.len + 1, grant.data, grant.len);
	p->grant = p->glob + glob.len + 1;
	p->prefix = (uint16_t)strcspn(p->glob, SPECIAL);
	LIST_INSERT_HEAD(l, p, next);
	return (p);
}

void
pattern_free(struct pattern *p)
{
	LIST_REMOVE(p, next);
	free(p);
}

void
patterns_fini(struct pattern_list *l)
{
	struct pattern *p, *next;

	LIST_FOREACH_SAFE(p, l, next, next)
		free(p);
	LIST_INIT(l);
}

struct pattern *
patterns_find(const struct pattern_list *l, uint32_t subscriber,
    struct bk_bytes glob, struct bk_bytes grant)
{
	struct pattern *p;

	LIST_FOREACH(p, l, next)
		if (p->subscriber == subscriber &&
		    bk_bytes_equal(bk_text_bytes(p->glob), glob) &&
		    bk_bytes_equal(bk_text_bytes(p->grant), grant))
			break;
	return (p);
}

/* A topic name that contains a NUL byte matches no pattern. The permissions in
 * the peers file follow the same rule. */
bool
pattern_matches(const struct pattern *p, struct bk_bytes topic)
{
	char name[BK_TOPIC_MAX + 1];

	if (topic.len == 0 || topic.len < p->prefix ||
	    memcmp(topic.data, p->glob, p->prefix) != 0 ||
	    !pattern_text_valid(topic))
		return (false);
	/* The glob's literal prefix has matched. If only "*" follows and no
	 * permission limits the pattern, skip the slower fnmatch(). */
	if (p->grant[0] == '\0' && strcmp(p->glob + p->prefix, "*") == 0)
		return (true);
	memcpy(name, topic.data, topic.len);
	name[topic.len] = '\0';
	return (bk_name_matches(p->glob, name) &&
	    (p->grant[0] == '\0' || bk_name_matches(p->grant, name)));
}

bool
patterns_match(const struct pattern_list *l, struct bk_bytes topic)
{
	const struct pattern *p;

	LIST_FOREACH(p, l, next)
		if (pattern_matches(p, topic))
			return (true);
	return (false);
}

bool
globs_are_disjoint(const char *a, const char *b)
{
	return (
	    memcmp(a, b, MIN(strcspn(a, SPECIAL), strcspn(b, SPECIAL))) != 0);
}

bool
pattern_is_empty(const struct pattern *p)
{
	return (globs_are_disjoint(p->glob, p->grant));
}

bool
glob_contains(const char *outer, const char *inner)
{
	const size_t n = strcspn(outer, SPECIAL);

	return (strcmp(outer, inner) == 0 ||
	    (strcmp(outer + n, "*") == 0 && strncmp(outer, inner, n) == 0));
}
