/* repl_backlog.c - keeps, merges, saves and loads the spans of unconfirmed messages. */
#include "hub-relay/region/repl_backlog.h"

#include "base/xalloc.h"
#include "hub-relay/persistence/copy_table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define SPANS_MAX 512
#define VERSION 1

void
repl_backlog_fini(struct repl_backlog *b)
{
	free(b->spans);
	free(b->runs);
}

/* Add later messages to a total. */
static void
extend(struct link_backlog *total, struct link_backlog later)
{
	if (total->count == 0)
		total->oldest_ms = later.oldest_ms;
	total->count += later.count;
	total->bytes += later.bytes;
}

struct link_backlog
repl_backlog_after(const struct repl_backlog *b, struct bk_shard_position pos)
{
	struct link_backlog total = {0};

	for (size_t i = 0; i < b->n; i++)
		if (pos_compare(b->spans[i].end, pos) > 0)
			extend(&total, b->spans[i].content);
	return (total);
}

/* Merge neighbouring spans. Any two that remain exceed `limit` together, so at most
 * about half of SPANS_MAX remain. */
static void
merge_spans(struct repl_backlog *b)
{
	uint64_t limit =
	    repl_backlog_after(b, (struct bk_shard_position){0, 0}).count /
	    (SPANS_MAX / 4);
	struct backlog_span *last = b->spans;

	for (size_t i = 1; i < b->n; i++) {
		if (last->content.count + b->spans[i].content.count > limit) {
			*++last = b->spans[i];
			continue;
		}
		extend(&last->content, b->spans[i].content);
		last->end = b->spans[i].end;
	}
	b->n = (size_t)(last - b->spans) + 1;
}

void
repl_backlog_add(struct repl_backlog *b, struct bk_shard_position pos,
    struct link_backlog content)
{
	if (b->n > 0 && pos_compare(b->spans[b->n - 1].end, pos) >= 0) {
		extend(&b->spans[b->n - 1].content, content);
		return;
	}
	if (b->n >= SPANS_MAX)
		merge_spans(b);
	XARRAY_RESERVE(b->spans, b->size, b->n + 1);
	b->spans[b->n++] = (struct backlog_span){pos, content};
}

void
repl_backlog_appended(struct repl_backlog *b, struct unstored_run run)
{
	struct unstored_run *last =
	    b->nruns > 0 ? &b->runs[b->nruns - 1] : NULL;

	assert(last == NULL || last->ticket + last->count <= run.ticket);
	if (last != NULL && last->ticket + last->count == run.ticket &&
	    last->time_ms == run.time_ms) {
		last->count += run.count;
		return;
	}
	XARRAY_RESERVE(b->runs, b->runs_size, b->nruns + 1);
	b->runs[b->nruns++] = run;
}

void
repl_backlog_stored(struct repl_backlog *b, uint64_t ticket,
    const struct log_entry *entry)
{
	struct link_backlog content = {.bytes = entry->payload.len};
	size_t done = 0;

	for (size_t i = 0; i < b->nruns && b->runs[i].ticket <= ticket; i++) {
		struct unstored_run *run = &b->runs[i];
		uint64_t n = MIN(run->count, ticket - run->ticket + 1);

		extend(&content, (struct link_backlog){n, 0, run->time_ms});
		run->ticket += n;
		run->count -= n;
		done += run->count == 0;
	}
	if (content.count == 0)
		return;
	b->nruns -= done;
	memmove(b->runs, b->runs + done, b->nruns * sizeof(*b->runs));
	repl_backlog_add(b, entry->pos, content);
}

void
repl_backlog_trim(struct repl_backlog *b, struct bk_shard_position pos)
{
	size_t done = 0;

	while (done < b->n && pos_compare(b->spans[done].end, pos) <= 0)
		done++;
	if (done == 0)
		return;
	b->n -= done;
	memmove(b->spans, b->spans + done, b->n * sizeof(*b->spans));
}

static void
put_span(const struct backlog_span *span, struct bk_buf *body)
{
	const uint64_t numbers[] = {span->end.ledger, span->end.entry,
	    span->content.count, span->content.bytes,
	    (uint64_t)span->content.oldest_ms};

	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		xbuf_put_varint(body, numbers[i]);
}

void
repl_backlog_save(const struct repl_backlog *b, struct bk_buf *body)
{
	struct backlog_span unstored = {.end = {0, 0}};

	if (b->n == 0 && b->nruns == 0)
		return;
	xbuf_put_varint(body, VERSION);
	for (size_t i = 0; i < b->n; i++)
		put_span(&b->spans[i], body);
	for (size_t i = 0; i < b->nruns; i++)
		extend(&unstored.content,
		    (struct link_backlog){b->runs[i].count, 0,
			b->runs[i].time_ms});
	if (b->nruns > 0)
		put_span(&unstored, body);
}

/* The spans serve only for monitoring, so whatever cannot be decoded is ignored. */
void
repl_backlog_load(struct repl_backlog *b, struct bk_bytes body,
    struct bk_shard_position pos)
{
	struct backlog_span span;
	struct bk_cursor c;

	bk_cursor_init(&c, body.data, body.len);
	if (bk_cursor_varint(&c) != VERSION)
		return;
	b->n = 0;
	while (bk_cursor_left(&c) > 0) {
		span.end.ledger = (uint32_t)bk_cursor_varint(&c);
		span.end.entry = (uint32_t)bk_cursor_varint(&c);
		span.content.count = bk_cursor_varint(&c);
		span.content.bytes = bk_cursor_varint(&c);
		span.content.oldest_ms =
		    (int64_t)(bk_cursor_varint(&c) & INT64_MAX);
		if (c.failed)
			break;
		repl_backlog_add(b, span.end.ledger != 0 ? span.end : pos,
		    span.content);
	}
}
