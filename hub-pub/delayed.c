/* delayed.c - lists (--list) and cancels (--cancel) the delayed messages of a topic. */
#include "hub-pub/publish.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_delayed.h"
#include "client/hub/hub_encrypt.h"
#include "config/opt/confirm.h"
#include "config/opt/opt.h"
#include "format/headers.h"
#include "format/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

struct listing {
	const struct options *o;
	struct bk_hub_delayed row; /* the message that is being printed */
	struct bk_buf line, headers;
	int exit_status;
};

static void
value_of(void *arg, char letter, struct bk_value *v)
{
	struct listing *l = arg;
	const struct bk_hub_message *m = &l->row.message;

	switch (letter) {
	case 'i':
		bk_value_int(v, (int64_t)m->id);
		break;
	case 'T':
		bk_value_int(v, l->row.due_ms);
		break;
	case 't':
		bk_value_text(v, l->o->topic);
		break;
	case 's':
		bk_value_bytes(v, m->body);
		break;
	case 'S':
	case 'R':
		bk_value_int(v, (int64_t)m->body.len);
		break;
	case 'h':
		bk_buf_consume(&l->headers, bk_buf_len(&l->headers));
		xcheck(bk_headers_put_text(m->header, &l->headers));
		bk_value_bytes(v, bk_buf_content(&l->headers));
		break;
	}
}

static int
put_members(void *arg, struct bk_buf *out)
{
	const struct listing *l = arg;
	const struct bk_hub_message *m = &l->row.message;

	xcheck(bk_json_name(out, "topic", bk_text_bytes(l->o->topic)));
	xcheck(bk_json_number(out, "id", (int64_t)m->id));
	xcheck(bk_json_time(out, m->time_ms));
	xcheck(bk_json_number(out, "due_ts", l->row.due_ms));
	xcheck(bk_json_iso_time(out, "due", l->row.due_ms));
	xcheck(bk_headers_put_members(m->header, out));
	xcheck(bk_json_number(out, "size", (int64_t)m->body.len));
	return (0);
}

static void
put_row(struct listing *l)
{
	struct bk_printer printer = l->o->printer;
	const struct bk_hub_message *m = &l->row.message;
	char due[BK_LOCAL_TIME];

	printer.value = value_of;
	printer.members = put_members;
	if (printer.json || printer.format != NULL) {
		xcheck(bk_printer_put(&printer, l, m->body, &l->line));
		return;
	}
	bk_local_time(l->row.due_ms, false, due);
	xbuf_printf(&l->line, "%" PRIu64 "\t%s\t", m->id, due);
	xcheck(bk_put_escaped(&l->line, m->body));
	xbuf_put_u8(&l->line, '\n');
}

/* A message whose body is unavailable is still listed, so that it can be cancelled. */
static bool
print_row(void *arg, const struct bk_hub_delayed *d)
{
	struct listing *l = arg;
	enum bk_status status;

	l->row = *d;
	status = d->is_unreadable ?
	    BK_EUNREACHABLE :
	    bk_hub_decrypt(l->o->keyring, bk_text_bytes(l->o->topic),
		&l->row.message);
	if (status != BK_OK)
		l->row.message.body.len = 0;
	if (status != BK_OK && l->exit_status == EX_OK) {
		bk_log(BK_LOG_ERROR,
		    "%s: delayed message %" PRIu64
		    " is listed without its content: %s",
		    l->o->topic, d->message.id,
		    d->is_unreadable ? "the hub cannot read it" :
				       bk_status_text(status));
		l->exit_status = bk_status_exit(status);
	}
	put_row(l);
	if (bk_buf_len(&l->line) > 0)
		(void)fwrite(bk_buf_head(&l->line), 1, bk_buf_len(&l->line),
		    stdout);
	bk_buf_consume(&l->line, bk_buf_len(&l->line));
	return (!ferror(stdout));
}

/* Return an exit status. If no hub has ever run in the local cluster, no topic exists. */
static int
open_hubs(const struct options *o, struct bk_hubs **hubs)
{
	static const struct bk_hub_events no_events;
	enum bk_status status = bk_hubs_open(&o->hubs, &no_events, NULL, hubs);

	if (status != BK_ENONODE || o->hubs.cluster != NULL)
		return (bk_status_exit(status));
	bk_log(BK_LOG_ERROR, "%s: no such topic", o->topic);
	return (EX_NOINPUT);
}

/* Report the result of the requests, close the client, and return the exit status. */
static int
finish(const struct options *o, struct bk_hubs *hubs, enum bk_status status)
{
	if (status == BK_ENOENTRY)
		bk_log(BK_LOG_ERROR, "%s: no such topic", o->topic);
	else if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "%s: %s", o->topic,
		    status == BK_EBADREQ ? BK_HUB_NO_DELAYS :
					   bk_hubs_status_text(hubs, status));
	bk_hubs_close(hubs);
	return (status == BK_ENOENTRY ? EX_NOINPUT : bk_status_exit(status));
}

int
list_delayed(const struct options *o)
{
	struct listing l = {.o = o};
	struct bk_hubs *hubs;
	int status = open_hubs(o, &hubs);

	if (status == EX_OK)
		status = finish(o, hubs,
		    bk_hub_list_delayed(hubs->hub, bk_text_bytes(o->topic),
			print_row, &l));
	if (status == EX_OK)
		status = bk_close_stdout();
	bk_buf_fini(&l.line);
	bk_buf_fini(&l.headers);
	return (status != EX_OK ? status : l.exit_status);
}

static void
confirm_all(const struct options *o)
{
	struct bk_buf name = {0};

	xcheck(bk_put_escaped(&name, bk_text_bytes(o->topic)));
	bk_confirm(o->yes, "cancel all delayed messages of %.*s",
	    (int)bk_buf_len(&name), (const char *)bk_buf_head(&name));
	bk_buf_fini(&name);
}

static void
report_missing(const struct options *o, uint64_t first, uint64_t last)
{
	char ids[2 * BK_NUMBER_MAX + 2];

	if (first == last)
		(void)snprintf(ids, sizeof(ids), "%" PRIu64, first);
	else
		(void)snprintf(ids, sizeof(ids), "%" PRIu64 "-%" PRIu64, first,
		    last);
	bk_log(BK_LOG_ERROR,
	    "%s: no delayed message %s is waiting; it may have been published or cancelled",
	    o->topic, ids);
}

int
cancel_delayed(const struct options *o)
{
	struct bk_hubs *hubs;
	enum bk_status status = BK_OK;
	uint64_t total = 0, n;
	bool has_missed = false;
	int exit_status;

	if (o->cancel.is_all)
		confirm_all(o);
	if ((exit_status = open_hubs(o, &hubs)) != EX_OK)
		return (exit_status);
	for (size_t i = 0; i < o->cancel.n && status == BK_OK; i++) {
		uint64_t first = o->cancel.ranges[i].first,
			 last = o->cancel.ranges[i].last;

		status = bk_hub_cancel_delayed(hubs->hub,
		    bk_text_bytes(o->topic), first, last, &n);
		total += n;
		if (status == BK_OK && n == 0 && !o->cancel.is_all) {
			report_missing(o, first, last);
			has_missed = true;
		}
	}
	if (total > 0 || (status == BK_OK && !has_missed))
		bk_announce("%s: cancelled %" PRIu64 " delayed message%s",
		    o->topic, total, total == 1 ? "" : "s");
	exit_status = finish(o, hubs, status);
	return (exit_status == EX_OK && has_missed ? EX_NOINPUT : exit_status);
}
