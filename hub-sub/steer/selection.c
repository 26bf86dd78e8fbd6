/* selection.c - keeps the selected topics in a sorted array. */
#include "hub-sub/steer/selection.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_match.h"
#include "env/fiber.h"
#include "hub-sub/conf/topic_list.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct search {
	struct selection *selection;
	struct bk_hub_match *match;
	struct bk_event ended;
};

static void
add(struct selection *s, struct bk_bytes name)
{
	uint8_t *copy;

	XARRAY_GROW(s->topics, s->n);
	copy = xmalloc(name.len);
	memcpy(copy, name.data, name.len);
	s->topics[s->n].data = copy;
	s->topics[s->n++].len = name.len;
}

enum bk_status
selection_add_named(struct selection *s, const struct options *o,
    const struct bk_buf *names)
{
	struct topic_list *list = topic_list_new(o, names, NULL, NULL, NULL);
	bool ok = list != NULL;
	struct bk_bytes name;

	while (ok && topic_list_next(list, &name) == LIST_TOPIC)
		add(s, name);
	topic_list_free(list);
	return (ok ? BK_OK : BK_ENOMEM);
}

void
selection_copy(struct selection *to, const struct selection *from)
{
	for (size_t i = 0; i < from->n; i++)
		add(to, from->topics[i]);
}

static void
on_matches(void *arg)
{
	struct search *s = arg;
	struct bk_bytes name;
	bool is_new;

	while (bk_hub_match_next(s->match, &name, &is_new))
		add(s->selection, name);
}

static void
on_searched(void *arg, enum bk_status status, const char *why)
{
	struct search *s = arg;

	(void)why;
	bk_event_complete(&s->ended, status);
}

static void
on_waiting(void *arg, enum bk_status status)
{
	(void)arg;
	bk_log(BK_LOG_DEBUG, "listing the topics again: %s",
	    bk_status_text(status));
}

enum bk_status
selection_add_matches(struct selection *s, const struct bk_hubs *h,
    const char *subscriber, const char *pattern)
{
	static const struct bk_hub_match_events events = {on_matches,
	    on_searched, on_waiting, NULL};
	const struct bk_hub_match_params p = {.pattern = bk_text_bytes(pattern),
	    .subscriber = bk_text_bytes(subscriber),
	    .mode = BK_HUB_ATTACH,
	    .flags = BK_MATCH_LIVE};
	struct search search = {.selection = s};
	enum bk_status status;

	search.match = xnonnull(bk_hub_match_new(h->hub, &p, &events, &search));
	status = bk_event_wait(bk_loop_env(h->loop), &search.ended, BK_FOREVER);
	bk_hub_match_free(search.match);
	return (status);
}

static int
compare_names(const void *left, const void *right)
{
	const struct bk_bytes *a = left, *b = right;
	int order = memcmp(a->data, b->data, MIN(a->len, b->len));

	if (order != 0)
		return (order);
	return (a->len < b->len ? -1 : a->len > b->len);
}

void
selection_sort(struct selection *s)
{
	size_t kept = 1;

	if (s->n == 0)
		return;
	qsort(s->topics, s->n, sizeof(*s->topics), compare_names);
	for (size_t i = 1; i < s->n; i++)
		if (bk_bytes_equal(s->topics[kept - 1], s->topics[i]))
			free((void *)(uintptr_t)s->topics[i].data);
		else
			s->topics[kept++] = s->topics[i];
	s->n = kept;
}

bool
selection_has(const struct selection *s, struct bk_bytes topic)
{
	return (s->n > 0 && topic.len > 0 &&
	    bsearch(&topic, s->topics, s->n, sizeof(*s->topics),
		compare_names) != NULL);
}

void
selection_fini(struct selection *s)
{
	for (size_t i = 0; i < s->n; i++)
		free((void *)(uintptr_t)s->topics[i].data);
	free(s->topics);
}
