/* job_record.c - encodes and decodes jobs, as sequences of varints. */
#include "hub-relay/subscriptions/job_record.h"

#include "base/xalloc.h"

#include <sys/param.h>

#define VERSION 1
#define DATE_MAX (UINT64_C(1) << 60) /* keeps a corrupt date from overflowing */
/* The bits of the flags from this one upwards hold the wait. */
#define WAIT_SHIFT 8
/* These flags follow the 32 bits of the wait, and exist only without FLAG_RETRY. */
#define FLAG_CHOSEN (UINT64_C(1) << 40)
#define FLAG_PLACE (UINT64_C(1) << 41)
/* The high halves of the 32-bit fields `since` and `tries` hold
 * `first_try_ms`, and that of `failed_in` holds these flags. */
#define HIGH_HALF (~(uint64_t)UINT32_MAX)
#define EXTRA_LAST_TRY (UINT64_C(1) << 32)
#define EXTRA_POSTPONED (UINT64_C(1) << 33)

enum {
	FLAG_DONE = 1, /* no further fields follow */
	FLAG_HELD = 2,
	FLAG_STARTED = 4,
	FLAG_ALONE = 8,
	FLAG_SUSPECT = 16,
	FLAG_ORPHANED = 32,
	FLAG_RETRY = 64, /* the bits of the wait hold `retry_ms` */
	FLAG_EXPEDITED = 128,
	/* A range of skipped ids, whose length is in the bits of the wait. */
	FLAGS_SKIPPED = FLAG_DONE | FLAG_HELD,
};

static void
put_numbers(const uint64_t *numbers, size_t n, struct bk_buf *out)
{
	for (size_t i = 0; i < n; i++)
		xbuf_put_varint(out, numbers[i]);
}

void
job_record_put_head(const struct job_record_head *head, struct bk_buf *out)
{
	const uint64_t numbers[] = {VERSION, head->topic, head->frontier};

	put_numbers(numbers, sizeof(numbers) / sizeof(*numbers), out);
}

enum bk_status
job_record_get_head(struct bk_cursor *c, struct job_record_head *head)
{
	uint64_t version = bk_cursor_varint(c);

	if (!c->failed && version != VERSION)
		return (BK_ENEWER);
	head->topic = (uint32_t)bk_cursor_varint(c);
	head->frontier = bk_cursor_varint(c);
	return (c->failed ? BK_EBADMETA : BK_OK);
}

/* Return the milliseconds until the job is due (at least 1), or 0 if it has no due
 * time. */
static uint64_t
wait_of(const struct job *j, int64_t now_ms)
{
	return (j->due_ms != 0 ?
		(uint64_t)MIN(MAX(j->due_ms - now_ms, 1), UINT32_MAX) :
		0);
}

void
job_record_put(const struct job *j, int64_t now_ms, struct bk_buf *out)
{
	uint64_t time = j->due_ms == 0 && j->retry_ms != 0 ?
	    (uint64_t)j->retry_ms << WAIT_SHIFT | FLAG_RETRY :
	    wait_of(j, now_ms) << WAIT_SHIFT |
		(j->chose_delay ? FLAG_CHOSEN : 0) |
		(j->keeps_place ? FLAG_PLACE : 0);
	uint64_t flags = time | (j->expedited ? FLAG_EXPEDITED : 0U) |
	    (j->state == JOB_HELD ? FLAG_HELD : 0U) |
	    (j->started ? FLAG_STARTED : 0U) |
	    (job_stays_alone(j) ? FLAG_ALONE : 0U) |
	    (j->suspect ? FLAG_SUSPECT : 0U) |
	    (j->orphaned ? FLAG_ORPHANED : 0U);
	uint64_t first_try = (uint64_t)j->first_try_ms;
	uint64_t extra = (j->last_try ? EXTRA_LAST_TRY : 0) |
	    (j->postponed ? EXTRA_POSTPONED : 0);
	const uint64_t numbers[] = {j->id,
	    j->state == JOB_DONE ? FLAG_DONE : flags, j->holder,
	    first_try << 32 | j->since, (first_try & HIGH_HALF) | j->tries,
	    j->deliveries, extra | j->failed_in, (uint64_t)j->due_ms};

	put_numbers(numbers,
	    j->state == JOB_DONE ? 2 : sizeof(numbers) / sizeof(*numbers), out);
}

/* Decode the fields that follow the flags of an unfinished job. */
static void
get_fields(struct bk_cursor *c, struct job *j)
{
	uint64_t since, tries, extra;

	j->holder = (uint32_t)bk_cursor_varint(c);
	j->since = (uint32_t)(since = bk_cursor_varint(c));
	j->tries = (uint32_t)(tries = bk_cursor_varint(c));
	j->deliveries = (uint32_t)bk_cursor_varint(c);
	j->failed_in = (uint32_t)(extra = bk_cursor_varint(c));
	j->due_ms = (int64_t)(bk_cursor_varint(c) & INT64_MAX);
	j->first_try_ms =
	    (int64_t)MIN((tries & HIGH_HALF) | since >> 32, DATE_MAX);
	j->last_try = (extra & EXTRA_LAST_TRY) != 0;
	j->postponed = (extra & EXTRA_POSTPONED) != 0;
}

bool
job_record_get(struct bk_cursor *c, struct job *j)
{
	uint64_t flags;

	*j = (struct job){.id = bk_cursor_varint(c), .state = JOB_DONE};
	flags = bk_cursor_varint(c);
	if ((flags & FLAG_DONE) == 0) {
		j->state = (flags & FLAG_HELD) != 0 ? JOB_HELD : JOB_OPEN;
		j->started = (flags & FLAG_STARTED) != 0;
		j->alone = (flags & FLAG_ALONE) != 0;
		j->suspect = (flags & FLAG_SUSPECT) != 0;
		j->orphaned = (flags & FLAG_ORPHANED) != 0;
		j->expedited = (flags & FLAG_EXPEDITED) != 0;
		if ((flags & FLAG_RETRY) != 0) {
			j->retry_ms = (int64_t)(flags >> WAIT_SHIFT);
		} else {
			j->delay_ms = (uint32_t)(flags >> WAIT_SHIFT);
			j->chose_delay = (flags & FLAG_CHOSEN) != 0;
			j->keeps_place = (flags & FLAG_PLACE) != 0;
		}
		get_fields(c, j);
	}
	return (!c->failed && j->id != 0);
}

void
job_record_put_skipped(struct bk_id_range ids, struct bk_buf *out)
{
	const uint64_t numbers[] = {ids.first,
	    (ids.last + 1 - ids.first) << WAIT_SHIFT | FLAGS_SKIPPED};

	put_numbers(numbers, sizeof(numbers) / sizeof(*numbers), out);
}

bool
job_record_get_skipped(struct bk_cursor *c, struct bk_id_range *ids)
{
	struct bk_cursor ahead = *c;
	uint64_t first = bk_cursor_varint(&ahead);
	uint64_t flags = bk_cursor_varint(&ahead);

	if (ahead.failed || (flags & FLAGS_SKIPPED) != FLAGS_SKIPPED ||
	    first == 0 || first > BK_ID_SET_MAX)
		return (false);
	*ids = (struct bk_id_range){first, first + (flags >> WAIT_SHIFT) - 1};
	*c = ahead;
	return (true);
}
