/* id_list.c - parses a list of ids and ranges. */
#include "config/opt/value/id_list.h"

#include "base/array.h"
#include "config/opt/opt.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#define SEPARATORS ", \t\r\n"

/* Return the id at *text and advance past it, or return 0 if there is none. */
static uint64_t
take_id(const char **text)
{
	uint64_t id;
	char *end;

	if (**text < '0' || **text > '9')
		return (0);
	id = strtoull(*text, &end, 10);
	*text = end;
	return (id <= INT64_MAX ? id : 0);
}

static bool
add(struct bk_id_list *l, uint64_t first, uint64_t last)
{
	if (first == 0 || last < first || BK_ARRAY_GROW(l->ranges, l->n) == -1)
		return (false);
	l->ranges[l->n].first = first;
	l->ranges[l->n++].last = last;
	return (true);
}

static bool
parse_ranges(const char *text, struct bk_id_list *l)
{
	size_t before = l->n;

	if (strcasecmp(text, "all") == 0) {
		l->is_all = true;
		return (add(l, 1, INT64_MAX));
	}
	while (*(text += strspn(text, SEPARATORS)) != '\0') {
		uint64_t first = take_id(&text), last = first;

		if (*text == '-') {
			text++;
			last = take_id(&text);
		}
		if (!add(l, first, last))
			return (false);
	}
	return (l->n > before);
}

static int
compare_ranges(const void *left, const void *right)
{
	const struct bk_id_range *a = left, *b = right;

	return (a->first < b->first ? -1 : a->first > b->first);
}

static void
sort_and_join(struct bk_id_list *l)
{
	size_t kept = 0;

	if (l->n > 1)
		qsort(l->ranges, l->n, sizeof(*l->ranges), compare_ranges);
	for (size_t i = 0; i < l->n;) {
		struct bk_id_range r = l->ranges[i];

		while (++i < l->n && l->ranges[i].first <= r.last)
			r.last = MAX(r.last, l->ranges[i].last);
		l->ranges[kept++] = r;
	}
	l->n = kept;
}

void
bk_id_list_option(const char *name, const struct bk_opt_list *texts,
    struct bk_id_list *l)
{
	*l = (struct bk_id_list){0};
	for (size_t i = 0; i < texts->n; i++)
		if (!parse_ranges(texts->values[i], l)) {
			bk_id_list_fini(l);
			bk_usage(
			    "option --%s: '%s' is not a list of ids and ranges, such as 7,10-12, or 'all'",
			    name, texts->values[i]);
		}
	sort_and_join(l);
}

void
bk_id_list_fini(struct bk_id_list *l)
{
	free(l->ranges);
	*l = (struct bk_id_list){0};
}
