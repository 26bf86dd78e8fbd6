/*
 * message.c - builds messages from the input, the topic operand and the options
 * --input, --json and --header.
 */
#include "hub-pub/message.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "client/hub/hub_encrypt.h"
#include "format/headers.h"
#include "format/topic_name.h"

#include <errno.h>
#include <string.h>

struct build_state {
	struct builder *k;
	struct message *m;
};

void
builder_fini(struct builder *k)
{
	json_line_fini(&k->json);
	bk_buf_fini(&k->decoded);
	bk_buf_fini(&k->map);
	bk_buf_fini(&k->header);
}

static void
set_field(void *arg, char letter, struct bk_bytes value)
{
	struct build_state *g = arg;

	if (letter == 't')
		g->m->topic = value;
	else if (letter == 's')
		g->m->body = value;
	else
		g->k->headers = value;
}

/* Encode the message header from the headers given with -H, followed by the
 * headers in the input line. */
static int
build_header(struct builder *k)
{
	const struct bk_buf *fixed = &k->o->headers;
	struct bk_bytes parsed = bk_buf_content(&k->json.map);
	bool is_fixed = k->headers.len == 0 && parsed.len == 0;

	if (k->has_fixed && is_fixed)
		return (0);
	k->map.start = k->map.end = 0;
	k->header.start = k->header.end = 0;
	k->has_fixed = is_fixed;
	if (bk_buf_len(fixed) > 0)
		xbuf_put(&k->map, bk_buf_head(fixed), bk_buf_len(fixed));
	if (bk_headers_parse(k->headers, &k->map) == -1)
		return (-1);
	if (parsed.len > 0)
		xbuf_put(&k->map, parsed.data, parsed.len);
	if (bk_buf_len(&k->map) > 0)
		xcheck(bk_hub_header_put(&k->header, bk_buf_content(&k->map)));
	if (k->o->keyring != NULL)
		xcheck(bk_hub_header_put_encrypted(&k->header));
	return (0);
}

static const char *
check_limits(const struct message *m, bool encrypted)
{
	if (m->body.len > BK_HUB_BODY_MAX)
		return ("the message is over the limit of 1048576 bytes");
	if (encrypted && m->body.len > BK_HUB_ENCRYPTED_MAX)
		return ("the message is over the limit of 1048531 bytes for "
			"encrypted messages");
	if (m->header.len > BK_HUB_HEADER_MAX)
		return ("the headers are over the limit of 65536 bytes");
	return (NULL);
}

static bool
is_padding(uint8_t c)
{
	return (c == ' ' || c == '"' || c == '\'');
}

/* Warn once about a topic that has kept the quotes or blanks around its field
 * in the input, or that seems to span several columns. */
static void
warn_if_misparsed(struct bk_bytes topic)
{
	static bool warned;

	if (warned ||
	    !(is_padding(topic.data[0]) ||
		is_padding(topic.data[topic.len - 1]) ||
		memchr(topic.data, ',', topic.len) != NULL ||
		memchr(topic.data, '\t', topic.len) != NULL))
		return;
	warned = true;
	bk_log(BK_LOG_WARNING,
	    "the topic '%.*s' includes blanks, quotes or a column separator; "
	    "to leave them out, add them to the format of -i",
	    (int)topic.len, (const char *)topic.data);
}

/* A past time is not an error, but it may have been given in seconds. */
static void
warn_if_overdue(int64_t due_ms)
{
	static bool warned;
	char date[BK_LOCAL_TIME];

	if (warned || due_ms >= bk_wall_ms())
		return;
	warned = true;
	bk_local_time(due_ms, false, date);
	bk_log(BK_LOG_WARNING,
	    "key \"due_ts\": %s is in the past; such messages are due at once",
	    date);
}

static const char *
parse_json(struct builder *k, struct bk_bytes line, struct message *m)
{
	const char *why;

	k->json.ignores_due = k->o->due.kind != BK_DUE_NOW;
	if ((why = json_line_parse(&k->json, line)) != NULL)
		return (why);
	if (!k->json.has_topic && k->o->topic == NULL)
		return (
		    "the key \"topic\" is missing, and there is no TOPIC operand");
	m->topic = bk_buf_content(&k->json.topic);
	m->body = bk_buf_len(&k->json.body) > 0 ?
	    bk_buf_content(&k->json.body) :
	    bk_text_bytes("");
	if (k->json.due.kind != BK_DUE_NOW) {
		m->due = k->json.due;
		warn_if_overdue(m->due.ms);
	}
	return (NULL);
}

int
message_build(struct builder *k, struct bk_bytes item, struct message *m,
    const char **why)
{
	const char *topic = k->o->topic;
	struct build_state g = {k, m};

	*m = (struct message){.body = item, .due = k->o->due};
	k->headers = (struct bk_bytes){NULL, 0};
	if (k->o->line != NULL) {
		m->body.len = 0;
		if (bk_format_scan(k->o->line, item, set_field, &g, &k->decoded,
			why) == -1)
			return (-1);
	}
	if (k->o->json && (*why = parse_json(k, item, m)) != NULL)
		return (-1);
	if (topic != NULL)
		m->topic = bk_text_bytes(topic);
	else if ((*why = bk_topic_clean(&m->topic)) != NULL)
		return (-1);
	else if (!k->o->json)
		warn_if_misparsed(m->topic);
	if (build_header(k) == -1) {
		*why = errno == EINVAL ?
		    "a header is not in the form NAME=VALUE" :
		    "out of memory";
		return (-1);
	}
	m->header.len = bk_buf_len(&k->header);
	if (m->header.len > 0)
		m->header.data = bk_buf_head(&k->header);
	*why = check_limits(m, k->o->keyring != NULL);
	return (*why == NULL ? 0 : -1);
}

int
message_encrypt(const struct options *o, struct message *m)
{
	return (o->keyring == NULL ?
		0 :
		bk_hub_encrypt(o->keyring, m->topic, m->header, &m->body));
}
