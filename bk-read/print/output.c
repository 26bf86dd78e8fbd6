/* output.c - formats entries and queues them for standard output. */
#include "bk-read/print/output.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-read/fields/field_list.h"
#include "bk-read/fields/skipped_values.h"
#include "bk-read/journal/short.h"
#include "bk-read/print/escaper.h"
#include "bk-read/print/highlight.h"
#include "format/format_parts.h"
#include "format/json.h"
#include "tool/async_stdout.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

/* Reading pauses when the output buffer holds this many bytes. The limit is
 * small enough for the buffer to stay in the processor's cache. */
#define HIGH_WATER (1 << 17)
/* The capacity to request for a pipe, so that bk-read and its consumer can work
 * at the same time. This is the most that Linux allows by default. */
#define PIPE_CAPACITY (1 << 20)

struct output {
	struct bk_printer printer;
	struct bk_async_stdout *async_stdout;
	/* Output that waits to be written; it belongs to `async_stdout`. */
	struct bk_buf *buf;
	void (*drained)(void *arg);
	void (*failed)(void *arg);
	void *arg;
	int error;
	/* Signalled when the buffer has drained, or a write has failed. */
	struct bk_event progressed;
	int64_t full_since;    /* 0 unless the buffer is full. */
	int64_t longest_stall; /* See output_take_stall(). */
	bool lines;     /* Payloads are printed with a one-byte delimiter. */
	bool grow_pipe; /* Enlarge the pipe when the buffer first fills. */
	bool names;     /* JSON objects include the name of the log. */
	struct matcher *colours; /* Finds what to show in colour, or is NULL. */
	struct bk_buf coloured;
	/* Finds the entries that get the JSON key "match", or is NULL. */
	struct matcher *marker;
	bool journal; /* Journal entries are printed in the short format. */
	struct short_format short_format;
	struct fields *fields; /* Finds the options' output_keys, or is NULL. */
	size_t nkeys;
	struct field_list *field_list; /* It is NULL without --fields. */
	bool has_stats;                /* The last key is that of --stats. */
	/* The tallied entries that have a key of -o beyond a flaw, and the first such key. */
	int64_t nunread;
	size_t unread_key;
	bool in_line; /* The output does not end with a newline. */
	struct escaper escaper;
	/* The entry being formatted, for the tokens of --format. */
	const struct bk_read_entry *entry;
	struct bk_bytes text;          /* What is printed for its payload. */
	const struct bk_bytes *values; /* One for each key. */
	int64_t ledger_id, lac;
	const char *name;
};

static void
on_drained(void *arg)
{
	struct output *out = arg;
	int64_t stall = bk_clock_now() - out->full_since;

	out->longest_stall = MAX(out->longest_stall, stall);
	out->full_since = 0;
	bk_event_signal(&out->progressed);
	out->drained(out->arg);
}

static void
on_failed(void *arg, int error)
{
	struct output *out = arg;

	out->error = error;
	bk_event_signal(&out->progressed);
	out->failed(out->arg);
}

static const struct bk_async_stdout_events events = {.drained = on_drained,
    .failed = on_failed};

static void
value_of(void *arg, char letter, struct bk_value *v)
{
	const struct output *out = arg;

	switch (letter) {
	case 's':
		bk_value_bytes(v, out->text);
		break;
	case 'S':
	case 'R':
		bk_value_int(v, (int64_t)out->entry->payload.len);
		break;
	case 'l':
		bk_value_int(v, out->ledger_id);
		break;
	case 'e':
		bk_value_int(v, out->entry->entry_id);
		break;
	case 'c':
		bk_value_int(v, out->lac);
		break;
	case 'T':
		if (out->entry->time_ms != BK_TIME_UNKNOWN)
			bk_value_int(v, out->entry->time_ms);
		break;
	case '{':
		if (out->values[v->number].data != NULL)
			bk_value_bytes(v, out->values[v->number]);
		break;
	case 'n':
		bk_value_text(v, out->name);
		break;
	default:
		bk_value_text(v, out->entry->bookie);
		break;
	}
}

static int
put_members(void *arg, struct bk_buf *b)
{
	const struct output *out = arg;

	if (out->marker != NULL &&
	    matcher_ops.test(out->marker, out->entry->payload) == BK_MATCH)
		xbuf_printf(b, "\"match\":true,");
	if (out->names && out->name != NULL)
		xcheck(bk_json_name(b, "name", bk_text_bytes(out->name)));
	xcheck(bk_json_number(b, "ledger", out->ledger_id));
	xcheck(bk_json_number(b, "entry", out->entry->entry_id));
	xcheck(bk_json_number(b, "size", (int64_t)out->entry->payload.len));
	xcheck(bk_json_time(b, out->entry->time_ms));
	if (out->field_list != NULL)
		field_list_put(out->field_list, out->entry->payload, b);
	return (0);
}

struct output *
output_new(const struct options *o)
{
	struct output *out = xcalloc(1, sizeof(*out));

	/* --fields needs -J, which has no keys. */
	if (o->output_keys.n > 0)
		out->fields = fields_new(&o->field_options,
		    o->output_keys.values, o->output_keys.n);
	if (o->lists_fields)
		out->field_list = field_list_new(&o->field_options);
	if (o->tally && !o->tally_json && o->printer.format != NULL)
		out->escaper.scope = ESCAPES_ROW;
	else if (!o->tally && out->fields != NULL && isatty(STDOUT_FILENO))
		out->escaper.scope = ESCAPES_FIELDS;
	out->nkeys = o->output_keys.n;
	out->has_stats = o->stats != NULL;
	out->printer = o->printer;
	out->printer.value = value_of;
	out->printer.members = put_members;
	out->names = o->several;
	out->colours = o->colours ? o->matcher : NULL;
	out->marker = o->marks_matches ? o->matcher : NULL;
	out->journal = o->journal;
	out->lines = !o->colours && !o->journal && !o->printer.json &&
	    o->printer.format == NULL &&
	    o->printer.framing.how == BK_FRAME_DELIM &&
	    o->printer.framing.delim_len == 1 && !o->printer.framing.escapes;
	return (out);
}

void
output_free(struct output *out)
{
	if (out == nullptr)
		return;
	bk_buf_fini(&out->coloured);
	escaper_fini(&out->escaper);
	short_fini(&out->short_format);
	fields_free(out->fields);
	field_list_free(out->field_list);
	free(out);
}

struct output *
output_open(struct bk_loop *loop, const struct options *o,
    void (*drained)(void *arg), void (*failed)(void *arg), void *arg)
{
	struct output *out = output_new(o);

	out->drained = drained;
	out->failed = failed;
	out->arg = arg;
	/* Do not enlarge the pipe if --cursor is given. After SIGKILL, the
	 * next run repeats the entries that were still in the pipe, so a small
	 * pipe means fewer duplicates. */
	out->grow_pipe = o->cursor == NULL;
	out->async_stdout =
	    bk_async_stdout_new(loop, STDOUT_FILENO, HIGH_WATER, &events, out);
	if (out->async_stdout == NULL) {
		output_free(out);
		return (NULL);
	}
	if (o->cursor != NULL)
		(void)bk_async_stdout_allow_recall(out->async_stdout);
	out->buf = bk_async_stdout_buf(out->async_stdout);
	return (out);
}

static void
grow_pipe(struct output *out)
{
	int capacity = fcntl(STDOUT_FILENO, F_GETPIPE_SZ);

	if (capacity != -1 && capacity < PIPE_CAPACITY)
		(void)fcntl(STDOUT_FILENO, F_SETPIPE_SZ, PIPE_CAPACITY);
	out->grow_pipe = false;
}

/* Makes `e` the entry that the tokens of --format describe. */
static enum short_result
begin_entry(struct output *out, const struct bk_read_entry *e,
    int64_t ledger_id, const char *name, int64_t lac)
{
	out->entry = e;
	out->ledger_id = ledger_id;
	out->name = name;
	out->lac = lac;
	out->text = e->payload;
	if (out->fields != NULL)
		out->values = fields_read(out->fields, e->payload, NULL);
	return (out->journal ?
		short_convert(&out->short_format, e->payload, &out->text) :
		SHORT_FOREIGN);
}

static int
escape_part(void *arg, char letter, struct bk_buf *b, size_t len)
{
	struct output *out = arg;

	escaper_rewrite(&out->escaper, letter, b, len);
	return (0);
}

/* Appends the current entry to `b`. */
static void
put_entry(struct output *out, struct bk_buf *b)
{
	if (out->escaper.scope == ESCAPES_NOTHING) {
		xcheck(bk_printer_put(&out->printer, out, out->text, b));
		return;
	}
	xcheck(bk_format_put_parts(out->printer.format, value_of, escape_part,
	    out, b));
}

static bool
is_key_unread(const struct output *out, size_t key)
{
	return (out->values[key].data == NULL &&
	    fields_unread_line(out->fields, key).data != NULL);
}

/* An entry whose key is unread lands in the row of the entries without that key. */
static void
count_unread(struct output *out)
{
	if (out->has_stats && out->values[out->nkeys - 1].data == NULL)
		return;
	for (size_t i = 0; i < out->nkeys; i++)
		if (is_key_unread(out, i)) {
			if (out->nunread++ == 0)
				out->unread_key = i;
			return;
		}
}

void
output_warn_unread(const struct output *out, const struct options *o)
{
	if (out->nunread > 0)
		skipped_values_warn_unread(out->has_stats ? "stats" : "tally",
		    out->nunread, o->output_keys.values[out->unread_key]);
}

int
output_render(struct output *out, const struct bk_read_entry *e,
    int64_t ledger_id, const char *name, int64_t lac, struct bk_buf *b)
{
	enum short_result form = begin_entry(out, e, ledger_id, name, lac);

	if (form == SHORT_HIDDEN)
		return (0);

	if (out->printer.format != NULL)
		put_entry(out, b);
	escaper_end_row(&out->escaper, b);
	count_unread(out);
	return (1);
}

int64_t
output_nunread(const struct output *out)
{
	return (out->nunread);
}

struct fields *
output_fields(const struct output *out)
{
	return (out->fields);
}

const struct bk_bytes *
output_values(const struct output *out)
{
	return (out->values);
}

struct bk_bytes
output_stats_value(const struct output *out, bool *is_unread)
{
	size_t key = out->nkeys - 1;

	*is_unread = is_key_unread(out, key);
	return (out->values[key]);
}

bool
output_write(struct output *out, struct bk_env *env, struct bk_bytes bytes)
{
	xbuf_put(out->buf, bytes.data, bytes.len);
	bk_async_stdout_schedule(out->async_stdout);
	while (out->error == 0 && output_full(out))
		(void)bk_event_wait(env, &out->progressed, BK_FOREVER);
	return (out->error == 0);
}

bool
output_put(struct output *out, const struct bk_read_entry *e, int64_t ledger_id,
    const char *name, int64_t lac, bool separates)
{
	struct bk_buf *b = out->buf;
	size_t before = bk_buf_len(b), len = e->payload.len;
	enum short_result form;

	/* Fast path: copy the line directly into the buffer. The buffer must
	 * already hold data, which means that a write is scheduled. The line
	 * must also fit without reallocation and keep the buffer below
	 * HIGH_WATER. */
	if (out->lines && before > 0 && len > 0 && len < b->cap - b->end &&
	    before + len + 1 < HIGH_WATER) {
		uint8_t *p = b->data + b->end;

		b->end += len + 1;
		p[len] = (uint8_t)out->printer.framing.delim[0];
		memcpy(p, e->payload.data, len);
		return (true);
	}
	form = begin_entry(out, e, ledger_id, name, lac);
	if (form == SHORT_HIDDEN)
		return (!output_full(out));
	if (out->colours != NULL && len > 0) {
		highlight(out->colours, out->text, &out->coloured);
		out->text = bk_buf_content(&out->coloured);
	}
	if (separates && !out->in_line)
		xbuf_printf(b, "--\n");
	put_entry(out, b);
	if (b->end > b->start)
		out->in_line = b->data[b->end - 1] != '\n';
	bk_async_stdout_schedule(out->async_stdout);
	if (!output_full(out))
		return (true);
	if (out->full_since == 0)
		out->full_since = bk_clock_now();
	if (out->grow_pipe)
		grow_pipe(out);
	return (false);
}

bool
output_is_at_rest(const struct output *out)
{
	return (!out->in_line && bk_async_stdout_empty(out->async_stdout));
}

bool
output_full(const struct output *out)
{
	return (bk_async_stdout_full(out->async_stdout));
}

int64_t
output_take_stall(struct output *out)
{
	int64_t stall = out->longest_stall;

	out->longest_stall = 0;
	return (stall);
}

bool
output_flush(struct output *out)
{
	bk_async_stdout_flush(out->async_stdout);
	return (!bk_async_stdout_empty(out->async_stdout));
}

int64_t
output_queued(const struct output *out)
{
	return (output_written(out) + (int64_t)bk_buf_len(out->buf));
}

int64_t
output_written(const struct output *out)
{
	return (bk_async_stdout_written(out->async_stdout));
}

int64_t
output_consumed(const struct output *out)
{
	int64_t n = bk_async_stdout_consumed(out->async_stdout);

	/* Some sockets cannot report how much data is unread. Assume then that
	 * everything written was consumed. */
	return (n != -1 ? n : output_written(out));
}

void
output_recall(struct output *out)
{
	bk_async_stdout_recall(out->async_stdout);
}

void
output_end_at(struct output *out, int64_t offset, int64_t deadline)
{
	struct pollfd hangup = {.fd = STDOUT_FILENO};

	out->buf->end -= (size_t)(output_queued(out) - offset);
	bk_async_stdout_end_recall(out->async_stdout);
	while (out->error == 0 && output_consumed(out) < offset &&
	    bk_clock_now() < deadline && poll(&hangup, 1, 5) <= 0)
		bk_async_stdout_flush(out->async_stdout);
}

int
output_sync(struct output *out)
{
	if (bk_async_stdout_sync(out->async_stdout) == 0 || errno == EINVAL)
		return (0);
	out->error = errno;
	return (-1);
}

int
output_error(const struct output *out)
{
	return (out->error);
}

int
output_close(struct output *out)
{
	int error = bk_async_stdout_finish(out->async_stdout);

	if (out->error != 0)
		error = out->error;
	/* EPIPE is not an error here, because the consumer has read every
	 * entry. If the consumer had exited earlier, the failed() callback
	 * would already have terminated bk-read. */
	if (error == EPIPE)
		error = 0;
	bk_async_stdout_free(out->async_stdout);
	output_free(out);
	return (error);
}
