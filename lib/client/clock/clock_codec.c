/*
 * clock_codec.c - converts a clock history to and from text.
 *
 * Each line has a letter for its kind, and numbers that follow spaces. A stored text may
 * lack the timeline, which is then rebuilt from the text's summary of the forward jumps and
 * the lags of hubs.
 */
#include "client/clock/clock_codec.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define NUMBERS_MAX 5
#define LINE_SIZE 128
#define SUMMARY_MAX 8
/* No stored number is larger, so that sums of them cannot overflow. */
#define NUMBER_MAX (INT64_C(1) << 56)

struct jump_list {
	struct bk_clock_jump items[SUMMARY_MAX];
	size_t n;
};

/* A lag means that until `at_ms`, a hub dated messages up to `size_ms` too early. */
struct summary {
	struct jump_list jumps, lags;
};

/* A full list merges its last item with the new one, which only delays expiry. */
static void
push(struct jump_list *l, int64_t at_ms, int64_t size_ms, bool sizes_add_up)
{
	if (l->n == SUMMARY_MAX) {
		struct bk_clock_jump last = l->items[--l->n];

		at_ms = MAX(at_ms, last.at_ms);
		size_ms = sizes_add_up ? size_ms + last.size_ms :
					 MAX(size_ms, last.size_ms);
	}
	l->items[l->n++] =
	    (struct bk_clock_jump){MAX(at_ms, 0), MIN(size_ms, NUMBER_MAX)};
}

struct output {
	struct bk_buf *text;
	bool failed;
};

static void
put_line(struct output *o, char kind, const int64_t *numbers, size_t n)
{
	o->failed |= bk_buf_put(o->text, &kind, 1) == -1;
	for (size_t i = 0; i < n; i++)
		o->failed |=
		    bk_buf_printf(o->text, " %" PRId64, numbers[i]) == -1;
	o->failed |= bk_buf_put(o->text, "\n", 1) == -1;
}

int
bk_clock_history_encode(const struct bk_clock_history *h, struct bk_buf *out)
{
	const struct bk_timeline *t = &h->timeline;
	struct output o = {.text = out};

	if (h->gap.size_ms > 0)
		put_line(&o, 'g',
		    (int64_t[]){h->gap.at_ms, h->gap.size_ms, h->gap_boot,
			h->gap_host},
		    4);
	for (size_t i = 0; i < h->nwitnesses; i++) {
		const struct bk_clock_witness *w = &h->witnesses[i];

		put_line(&o, 'w',
		    (int64_t[]){w->boot, w->time_namespace, w->uptime_ms,
			w->store_ms, w->local_ms},
		    5);
	}
	if (t->n > 0)
		put_line(&o, 'c', (int64_t[]){t->from_ms, t->offset_ms}, 2);
	for (const struct bk_span *s = t->spans; s < t->spans + t->n; s++)
		put_line(&o, (char)s->kind,
		    (int64_t[]){s->from_ms, s->to_ms, s->offset_ms, s->began_ms,
			s->ended_ms},
		    5);
	return (o.failed ? -1 : 0);
}

/* The summary omits steps back. If the clock showed `date_ms` after a later date,
 * there was one, and it may have gone to any date. */
static void
allow_for_step_back(struct bk_timeline *t, int64_t date_ms)
{
	if (date_ms >= t->from_ms)
		return;
	t->offset_ms -= t->from_ms - date_ms;
	t->from_ms = 0;
}

/* A jump may be the sum of several, so its span includes the dates that it skipped. */
static void
restore_jump(struct bk_timeline *t, struct bk_clock_jump jump)
{
	allow_for_step_back(t, jump.at_ms - jump.size_ms);
	bk_timeline_add(t, jump.at_ms,
	    (struct bk_span){.kind = BK_SPAN_STORE,
		.from_ms = t->from_ms,
		.to_ms = jump.at_ms,
		.offset_ms = t->offset_ms,
		.began_ms = t->from_ms - t->offset_ms,
		.ended_ms = jump.at_ms - jump.size_ms - t->offset_ms});
	t->from_ms = jump.at_ms;
	t->offset_ms += jump.size_ms;
}

static void
restore_lag(struct bk_timeline *t, int64_t now_ms, struct bk_clock_jump lag)
{
	int64_t until_ms = now_ms + BK_CLOCK_MARGIN_MS;
	int64_t ended_ms = until_ms - t->offset_ms -
	    bk_timeline_age(t, until_ms, lag.at_ms, false).least_ms;
	int64_t offset_ms = lag.at_ms - lag.size_ms - ended_ms;

	bk_timeline_add(t, now_ms,
	    (struct bk_span){.kind = BK_SPAN_HUB,
		.to_ms = lag.at_ms,
		.offset_ms = offset_ms,
		.began_ms = -offset_ms,
		.ended_ms = ended_ms});
}

/* Build the timeline from a summary that lists the oldest items first. */
static void
restore(struct bk_clock_history *h, const struct summary *sum)
{
	struct bk_timeline *t = &h->timeline;
	int64_t now_ms;

	t->from_ms = t->offset_ms = 0;
	for (size_t i = 0; i < sum->jumps.n; i++)
		restore_jump(t, sum->jumps.items[i]);
	now_ms = h->nwitnesses > 0 ? h->witnesses[h->nwitnesses - 1].store_ms :
				     t->from_ms;
	allow_for_step_back(t, now_ms);
	for (size_t i = 0; i < sum->lags.n; i++)
		restore_lag(t, now_ms, sum->lags.items[i]);
}

static void
decode_line(char *line, struct bk_clock_history *h, struct summary *sum)
{
	bool is_span = *line == BK_SPAN_STORE || *line == BK_SPAN_HUB ||
	    *line == BK_SPAN_FOUND;
	int64_t least = is_span || *line == 'c' ? -NUMBER_MAX : 0;
	struct bk_timeline *t = &h->timeline;
	int64_t v[NUMBERS_MAX] = {0};
	char *at = line + 1;
	size_t n = 0;

	for (; n < NUMBERS_MAX && *at == ' '; n++)
		if ((v[n] = strtoll(at, &at, 10)) < least || v[n] > NUMBER_MAX)
			return;
	if (*line == 'j' && n == 2) {
		push(&sum->jumps, v[0], v[1], true);
	} else if (*line == 'l' && n == 2) {
		push(&sum->lags, v[0], v[1], false);
	} else if (*line == 'g' && n == 4) {
		h->gap = (struct bk_clock_jump){v[0], v[1]};
		h->gap_boot = v[2];
		h->gap_host = v[3];
	} else if (*line == 'w' && n == 5 &&
	    h->nwitnesses < BK_CLOCK_WITNESSES_MAX) {
		h->witnesses[h->nwitnesses++] =
		    (struct bk_clock_witness){v[0], v[1], v[2], v[3], v[4]};
	} else if (*line == 'c' && n == 2) {
		t->from_ms = v[0];
		t->offset_ms = v[1];
	} else if (is_span && n == 5) {
		bk_timeline_add(t, t->from_ms,
		    (struct bk_span){(enum bk_span_kind)line[0], v[0], v[1],
			v[2], v[3], v[4]});
	}
}

void
bk_clock_history_decode(struct bk_bytes data, struct bk_clock_history *h)
{
	struct summary sum = {0};

	memset(h, 0, sizeof(*h));
	for (size_t at = 0, len; at < data.len; at += len + 1) {
		const char *start = (const char *)data.data + at;
		const char *end = memchr(start, '\n', data.len - at);
		char line[LINE_SIZE] = "";

		len = end != NULL ? (size_t)(end - start) : data.len - at;
		if (len < sizeof(line))
			decode_line(memcpy(line, start, len), h, &sum);
	}
	if (h->timeline.n == 0)
		restore(h, &sum);
}
