/* list_jobs.c - prints a subscription's unfinished jobs as a table, as JSON or by -o. */
#include "hub-sub/steer/steer_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_encrypt.h"
#include "client/worker/dead_letter.h"
#include "client/worker/job_key.h"
#include "config/keys/keyring_file.h"
#include "config/opt/confirm.h"
#include "format/headers.h"
#include "format/json.h"
#include "format/print/table.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

/* A terminal gets its table in parts of about this size, each aligned by itself. */
#define ALIGNED_MAX ((size_t)1 << 20)

static const char *const states[] = {
    [BK_JOB_READY] = "ready",
    [BK_JOB_RETRY] = "retry",
    [BK_JOB_ASSIGNED] = "assigned",
    [BK_JOB_RUNNING] = "running",
};

struct listing {
	struct steering *s;
	struct bk_hub_jobs_call call;
	bool aligns, names_topics;
	int64_t left; /* the jobs that --count still allows, or negative */
	struct bk_buf out;
	bool has_letters; /* a row in `out` has the columns of a dead letter */

	/* The job that is being printed. */
	struct bk_hub_job job;
	int64_t age_ms, wait_ms; /* -1 if unknown */
	struct bk_hub_message message;
	uint64_t first_id;
	struct bk_dead_origin origin;
	struct bk_buf headers;
	struct bk_buf key; /* empty if the hub has not sent the message */
};

/* Append a tab and a duration in its two largest units, such as "2h5m", or "-". */
static void
put_duration(struct bk_buf *out, int64_t ms)
{
	static const struct {
		int64_t seconds;
		char letter;
	} units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
	int64_t n = ms / 1000;

	if (ms < 0) {
		xbuf_printf(out, "\t-");
		return;
	}
	for (size_t i = 0; i + 1 < sizeof(units) / sizeof(*units); i++)
		if (n >= units[i].seconds) {
			xbuf_printf(out, "\t%" PRId64 "%c%" PRId64 "%c",
			    n / units[i].seconds, units[i].letter,
			    n % units[i].seconds / units[i + 1].seconds,
			    units[i + 1].letter);
			return;
		}
	xbuf_printf(out, "\t%" PRId64 "s", n);
}

/* Append a tab and a text, or "-" if that is empty. */
static void
put_text(struct bk_buf *out, struct bk_bytes text)
{
	xbuf_put_u8(out, '\t');
	xcheck(bk_put_escaped(out, text.len > 0 ? text : bk_text_bytes("-")));
}

/* Append a tab and a number, or "-" if that is 0. */
static void
put_number(struct bk_buf *out, uint64_t n)
{
	if (n != 0)
		xbuf_printf(out, "\t%" PRIu64, n);
	else
		xbuf_printf(out, "\t-");
}

/* Only a terminal gets the origin, because scripts rely on the number of columns. */
static void
put_row(struct listing *l, struct bk_buf *out)
{
	const struct bk_hub_job *j = &l->job;

	if (l->names_topics) {
		xcheck(bk_put_escaped(out, l->call.topic));
		xbuf_put_u8(out, '\t');
	}
	xbuf_printf(out, "%" PRIu64, j->id);
	put_duration(out, l->age_ms);
	xbuf_printf(out, "\t%s\t%" PRIu32, states[j->state], j->tries);
	put_duration(out, l->wait_ms);
	put_text(out, j->worker);
	put_number(out, j->status);
	if (l->aligns && l->origin.topic.len > 0) {
		l->has_letters = true;
		put_text(out, l->origin.topic);
		put_number(out, l->origin.id);
		put_text(out, l->origin.subscriber);
		put_text(out, l->origin.reason);
	}
	xbuf_put_u8(out, '\n');
}

/* Print the collected rows below a header. */
static void
print_table(struct listing *l)
{
	struct bk_buf table = {0};

	if (l->aligns && bk_buf_len(&l->out) > 0) {
		xbuf_printf(&table,
		    "%sid\tage\tstate\ttries\tnext try\tworker\texit%s\n%.*s",
		    l->names_topics ? "topic\t" : "",
		    l->has_letters ? "\torigin\tjob\tsubscriber\treason" : "",
		    BYTES_TEXT(bk_buf_content(&l->out)));
		bk_buf_fini(&l->out);
		l->out = table;
	}
	bk_table_print(&l->out);
	l->has_letters = false;
}

static void
put_name_or_null(struct bk_json *j, const char *key, struct bk_bytes name)
{
	if (name.len > 0)
		bk_json_exact(j, key, name);
	else
		bk_json_null(j, key);
}

static void
put_object(const struct listing *l, struct bk_buf *out)
{
	const struct bk_hub_job *job = &l->job;
	struct bk_json j = bk_json_begin(out);

	bk_json_exact(&j, "topic", l->call.topic);
	bk_json_exact(&j, "subscriber", l->call.query.subscriber);
	bk_json_uint(&j, "id", job->id);
	bk_json_timestamp(&j, job->time_ms);
	bk_json_text(&j, "state", states[job->state]);
	bk_json_uint(&j, "tries", job->tries);
	bk_json_int_or_null(&j, "age_ms", l->age_ms >= 0, l->age_ms);
	if (l->wait_ms < 0) {
		bk_json_null(&j, "next_try");
	} else {
		bk_json_open(&j, "next_try", '{');
		bk_json_timestamp(&j, job->due_ms);
		bk_json_int(&j, "wait_ms", l->wait_ms);
		bk_json_close(&j, '}');
	}
	put_name_or_null(&j, "worker", job->worker);
	bk_json_int_or_null(&j, "exit_status", job->status > 0, job->status);
	put_name_or_null(&j, "job_key", bk_buf_content(&l->key));
	if (l->call.result.is_paused)
		bk_json_bool(&j, "paused", true);
	if (l->first_id != job->id)
		bk_json_int_or_null(&j, "first_id", l->first_id <= INT64_MAX,
		    (int64_t)l->first_id);
	if (l->origin.topic.len > 0) {
		bk_json_exact(&j, "dead_topic", l->origin.topic);
		bk_json_int_or_null(&j, "dead_id", (int64_t)l->origin.id > 0,
		    (int64_t)l->origin.id);
		put_name_or_null(&j, "dead_subscriber", l->origin.subscriber);
		put_name_or_null(&j, "dead_reason", l->origin.reason);
	}
	xcheck(bk_json_end(&j));
}

static void
value_of(void *arg, char letter, struct bk_value *v)
{
	const struct listing *l = arg;
	const struct bk_hub_job *j = &l->job;

	if (letter == 't')
		bk_value_bytes(v, l->call.topic);
	else if (letter == 'i')
		bk_value_int(v, (int64_t)j->id);
	else if (letter == 'T' && j->time_ms != 0)
		bk_value_int(v, j->time_ms);
	else if (letter == 'a' && l->age_ms >= 0)
		bk_value_int(v, l->age_ms / 1000);
	else if (letter == 'e')
		bk_value_text(v, states[j->state]);
	else if (letter == 'd')
		bk_value_int(v, j->tries);
	else if (letter == 'N' && j->due_ms != 0)
		bk_value_int(v, j->due_ms);
	else if (letter == 'w' && j->worker.len > 0)
		bk_value_bytes(v, j->worker);
	else if (letter == 'x' && j->status != 0)
		bk_value_int(v, j->status);
	else if (letter == 's' && l->message.body.data != NULL)
		bk_value_bytes(v, l->message.body);
	else if (letter == 'h')
		bk_value_bytes(v, bk_buf_content(&l->headers));
	else if (letter == 'I')
		bk_value_int(v, (int64_t)l->first_id);
	else if (letter == 'K' && bk_buf_len(&l->key) > 0)
		bk_value_bytes(v, bk_buf_content(&l->key));
	else if (letter == 'o' && l->origin.topic.len > 0)
		bk_value_bytes(v, l->origin.topic);
	else if (letter == 'O' && l->origin.id != 0)
		bk_value_int(v, (int64_t)l->origin.id);
	else if (letter == 'n' && l->origin.subscriber.len > 0)
		bk_value_bytes(v, l->origin.subscriber);
	else if (letter == 'E' && l->origin.reason.len > 0)
		bk_value_bytes(v, l->origin.reason);
}

static void
put_formatted(struct listing *l, struct bk_buf *out)
{
	const struct options *o = l->s->o;
	enum bk_status status;

	if (l->message.body.data != NULL &&
	    bk_format_uses(o->printer.format, 's') &&
	    (status = bk_hub_decrypt(o->keyring, l->call.topic, &l->message)) !=
		BK_OK) {
		bk_log(BK_LOG_ERROR, "%.*s: message %" PRIu64 ": %s",
		    BYTES_TEXT(l->call.topic), l->job.id,
		    bk_decrypt_status_text(o->keyring, status));
		steering_fail(l->s, bk_status_exit(status));
		l->left = 0;
		return;
	}
	bk_buf_consume(&l->headers, bk_buf_len(&l->headers));
	xcheck(bk_headers_put_text(l->message.header, &l->headers));
	xcheck(bk_format_put(o->printer.format, value_of, l, out));
}

static void
put_job(struct listing *l)
{
	const struct options *o = l->s->o;
	const struct bk_hub_job *j = &l->job;
	int64_t now_ms = l->call.result.now_ms;

	if (bk_hub_message_decode(j->message, &l->message) != BK_OK)
		l->message = (struct bk_hub_message){0};
	if (!bk_hub_filter_passes(bk_buf_content(&o->where), l->message.header))
		return;
	l->left--;
	l->first_id = bk_hub_header_first_id(l->message.header, j->id);
	l->origin = bk_dead_letter_origin(&l->message);
	l->origin.id = bk_hub_header_resolve_id(l->message.header, l->origin.id,
	    l->origin.id);
	bk_buf_consume(&l->key, bk_buf_len(&l->key));
	if (l->message.has_id)
		xcheck(bk_job_key(l->call.topic, &l->message, &l->key));
	l->age_ms = j->time_ms != 0 ? MAX(now_ms - j->time_ms, 0) : -1;
	l->wait_ms = j->due_ms != 0 ? MAX(j->due_ms - now_ms, 0) : -1;
	if (o->printer.format != NULL) {
		put_formatted(l, &l->out);
		return;
	}
	if (o->printer.json) {
		put_object(l, &l->out);
		return;
	}
	put_row(l, &l->out);
}

static enum bk_status
put_page(void *arg)
{
	struct listing *l = arg;
	struct bk_cursor items;

	bk_cursor_init(&items, l->call.result.items.data,
	    l->call.result.items.len);
	while (l->left != 0 && bk_hub_job_next(&items, &l->job))
		put_job(l);
	if (!l->aligns && bk_buf_len(&l->out) > 0) {
		(void)fwrite(bk_buf_head(&l->out), 1, bk_buf_len(&l->out),
		    stdout);
		bk_buf_consume(&l->out, bk_buf_len(&l->out));
	} else if (bk_buf_len(&l->out) >= ALIGNED_MAX) {
		print_table(l);
	}
	if (items.failed)
		return (BK_EPROTO);
	return (l->left == 0 || ferror(stdout) ? BK_ECANCELED : BK_OK);
}

void
list_jobs(struct steering *s)
{
	const struct options *o = s->o;
	const struct bk_format *f = o->printer.format;
	struct listing l = {.s = s,
	    .aligns = f == NULL && !o->printer.json && isatty(STDOUT_FILENO),
	    .names_topics = !options_name_one_topic(o),
	    .left = o->count};

	for (size_t i = 0; i < s->selected.n && !s->gives_up; i++) {
		enum bk_status status;

		l.call = call_for(s, s->selected.topics[i]);
		l.call.query.with_messages = bk_buf_len(&o->where) > 0 ||
		    f != NULL || o->printer.json || l.aligns;
		l.call.query.omits_bodies =
		    f == NULL || !bk_format_uses(f, 's');
		status = bk_hub_jobs_list(&l.call, put_page, &l);
		bk_buf_fini(&l.call.storage);
		if (l.call.result.is_paused)
			bk_announce("%.*s: %s: the subscription is paused",
			    BYTES_TEXT(l.call.topic), o->subscriber);
		if (status == BK_ECANCELED)
			break;
		(void)call_succeeded(s, &l.call, status);
	}
	print_table(&l);
	bk_buf_fini(&l.out);
	bk_buf_fini(&l.headers);
	bk_buf_fini(&l.key);
}
