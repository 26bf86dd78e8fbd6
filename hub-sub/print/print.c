/* print.c - formats a message for output, by a format string or as JSON. */
#include "hub-sub/print/print.h"

#include "base/xalloc.h"
#include "client/worker/job_key.h"
#include "format/headers.h"
#include "format/json.h"
#include "format/print/table.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

struct printing {
	const struct options *o;
	const struct topic *topic;
	const struct bk_hub_response *delivery;
	struct bk_buf headers; /* header text for the %h token */
	struct bk_buf key;
};

int64_t
delivery_count(const struct bk_hub_response *delivery)
{
	return (delivery->delivery == 0 ? 1 : (int64_t)delivery->delivery);
}

/* Build the job key, unless that is done. */
static void
make_key(struct printing *p)
{
	if (bk_buf_len(&p->key) > 0)
		return;
	xcheck(
	    bk_job_key(topic_name(p->topic), &p->delivery->message, &p->key));
}

static void
value_of(void *arg, char letter, struct bk_value *v)
{
	struct printing *p = arg;
	const struct bk_hub_message *m = &p->delivery->message;

	switch (letter) {
	case 's':
		bk_value_bytes(v, m->body);
		break;
	case 'S':
	case 'R':
		bk_value_int(v, (int64_t)m->body.len);
		break;
	case 't':
		bk_value_bytes(v, topic_name(p->topic));
		break;
	case 'i':
		bk_value_int(v, (int64_t)m->id);
		break;
	case 'I':
		bk_value_int(v,
		    (int64_t)bk_hub_header_first_id(m->header, m->id));
		break;
	case 'K':
		make_key(p);
		bk_value_bytes(v, bk_buf_content(&p->key));
		break;
	case 'r':
		bk_value_bytes(v, m->region);
		break;
	case 'd':
		bk_value_int(v, delivery_count(p->delivery));
		break;
	case 'T':
		if (m->time_ms != 0)
			bk_value_int(v, m->time_ms);
		break;
	case 'h':
		p->headers.start = p->headers.end = 0;
		xcheck(bk_headers_put_text(m->header, &p->headers));
		bk_value_bytes(v, bk_buf_content(&p->headers));
		break;
	}
}

/* Append the JSON member "ack". Its value is the line that the consumer must
 * send back to acknowledge the message with --ack=fd:N. */
static void
put_ack(const struct topic *t, uint64_t id, struct bk_buf *out)
{
	xbuf_printf(out, "\"ack\":\"%" PRIu64 ":", id);
	xcheck(bk_put_base64(out, topic_name(t)));
	xbuf_put(out, "\",", 2);
}

static int
put_members(void *arg, struct bk_buf *out)
{
	struct printing *p = arg;
	const struct bk_hub_message *m = &p->delivery->message;
	int64_t first_id = (int64_t)bk_hub_header_first_id(m->header, 0);

	xcheck(bk_json_name(out, "topic", topic_name(p->topic)));
	xcheck(bk_json_number(out, "id", (int64_t)m->id));
	if (first_id != 0)
		xcheck(bk_json_number(out, "first_id", first_id));
	xcheck(bk_json_name(out, "region", m->region));
	xcheck(bk_json_time(out, m->time_ms));
	if (p->o->ack == ACK_FD) {
		put_ack(p->topic, m->id, out);
		make_key(p);
		xcheck(bk_json_name(out, "job_key", bk_buf_content(&p->key)));
	}
	xcheck(bk_headers_put_members(m->header, out));
	xcheck(bk_json_number(out, "delivery",
	    (int64_t)delivery_count(p->delivery)));
	if (p->o->task == TASK_PEEK && p->delivery->tries > 0)
		xcheck(bk_json_number(out, "tries", p->delivery->tries));
	xcheck(bk_json_number(out, "size", (int64_t)m->body.len));
	return (0);
}

/* Print a message by a format string or as JSON. */
static void
print_fields(const struct options *o, const struct topic *t,
    const struct bk_hub_response *delivery, struct bk_buf *out)
{
	struct bk_printer printer = o->printer;
	struct printing p = {.o = o, .topic = t, .delivery = delivery};

	printer.value = value_of;
	printer.members = put_members;
	xcheck(bk_printer_put(&printer, &p, delivery->message.body, out));
	bk_buf_fini(&p.headers);
	bk_buf_fini(&p.key);
}

/* Return true if a valid UTF-8 character is DEL, or a C0 or C1 control character. */
static bool
is_control(const uint8_t *p)
{
	return (*p < ' ' || *p == 0x7f || (*p == 0xc2 && p[1] < 0xa0));
}

/* Return true if `text` is UTF-8, and has no control character but tab, CR and ESC. */
static bool
is_line(struct bk_bytes text)
{
	for (size_t i = 0, n; i < text.len; i += n) {
		const uint8_t *p = text.data + i;
		const bool is_allowed =
		    *p == '\t' || *p == '\r' || *p == '\033';

		n = *p < 0x80 ? 1 : bk_utf8_length(p, text.len - i);
		if (n == 0 || (is_control(p) && !is_allowed))
			return (false);
	}
	return (true);
}

void
print_message(const struct options *o, const struct topic *t,
    const struct bk_hub_response *delivery, struct bk_buf *out)
{
	const struct bk_bytes body = delivery->message.body;

	if (o->printer.json || o->printer.format != NULL) {
		print_fields(o, t, delivery, out);
		return;
	}
	xcheck(bk_frame_put(&o->printer.framing, body, true, out));
	if (o->ends_lines && is_line(body))
		xbuf_put(out, "\n", 1);
}

/* The lines of --lag for a terminal, which are aligned once all are known. */
static struct bk_buf lag_table;

void
print_lag(const struct options *o, const struct topic *t, uint64_t lag)
{
	struct bk_buf out = {0};

	if (o->printer.json) {
		struct bk_json j = bk_json_begin(&out);

		bk_json_exact(&j, "topic", topic_name(t));
		bk_json_exact(&j, "subscriber", bk_text_bytes(o->subscriber));
		bk_json_uint(&j, "lag", lag);
		xcheck(bk_json_end(&j));
	} else {
		if (!options_name_one_topic(o)) {
			/* Escape the topic name on a terminal or with --match.
			 * In all other cases a script has presumably supplied
			 * the name, so print it unchanged. */
			if (o->npatterns > 0 || isatty(STDOUT_FILENO))
				xcheck(bk_put_escaped(&out, topic_name(t)));
			else
				xbuf_put(&out, topic_name(t).data,
				    topic_name(t).len);
			xbuf_put(&out, "\t", 1);
		}
		xbuf_printf(&out, "%" PRIu64 "\n", lag);
	}
	if (!o->printer.json && isatty(STDOUT_FILENO))
		xbuf_put(&lag_table, bk_buf_head(&out), bk_buf_len(&out));
	else
		(void)fwrite(bk_buf_head(&out), 1, bk_buf_len(&out), stdout);
	bk_buf_fini(&out);
}

void
print_lag_end(void)
{
	bk_table_print(&lag_table);
	bk_buf_fini(&lag_table);
}
