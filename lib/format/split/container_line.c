/*
 * container_line.c - parses these two formats, in which P or a missing \n marks a partial line:
 *
 *	2026-03-09T14:05:07.123456789Z stdout F text
 *	{"log":"text\n","stream":"stdout","time":"2026-03-09T14:05:07.123456789Z"}
 */
#include "format/split/container_line.h"

#include "format/json_scan.h"

#include <strings.h>
#include <sys/param.h>

/* JSON spells a byte with at most six, as in \u001b. */
#define DOCKER_JSON_MAX ((size_t)6 * BK_DOCKER_TEXT_MAX)

struct fields {
	struct bk_bytes time, stream;
};

static inline bool
equals(struct bk_bytes a, const char *b)
{
	return (a.len == strlen(b) && memcmp(a.data, b, a.len) == 0);
}

static struct bk_bytes
take_word(struct bk_bytes *rest)
{
	const uint8_t *space = memchr(rest->data, ' ', rest->len);
	struct bk_bytes word = {rest->data,
	    space != NULL ? (size_t)(space - rest->data) : rest->len};

	rest->data += word.len + (space != NULL);
	rest->len -= word.len + (space != NULL);
	return (word);
}

static bool
parse_cri(struct bk_bytes line, struct fields *f, struct bk_container_line *e)
{
	struct bk_bytes tags;

	f->time = take_word(&line);
	f->stream = take_word(&line);
	tags = take_word(&line);
	if (tags.len > 1 && tags.data[1] == ':')
		tags.len = 1;
	e->text = line;
	e->is_partial = equals(tags, "P");
	return (e->is_partial || equals(tags, "F"));
}

/* Return the length of the escape for a newline that ends a JSON string, or 0. */
static size_t
final_newline(struct bk_bytes json)
{
	const uint8_t *end = json.data + json.len;
	size_t len, backslashes = 0;

	if (json.len >= 2 && end[-1] == 'n')
		len = 1;
	else if (json.len >= 6 &&
	    strncasecmp((const char *)end - 5, "u000a", 5) == 0)
		len = 5;
	else
		return (0);
	while (len + backslashes < json.len &&
	    *(end - len - backslashes - 1) == '\\')
		backslashes++;
	return (backslashes % 2 == 1 ? len + 1 : 0);
}

static bool
parse_docker(struct bk_bytes line, struct fields *f,
    struct bk_container_line *e)
{
	/* Two braces, two commas, and a key, a colon and a value for each of three members. */
	constexpr size_t usual_tokens = 13;
	struct bk_bytes key = {0}, string;
	size_t ntokens = 0;
	int depth = 0;
	uint8_t c;

	while ((c = bk_json_token(&line, &string)) != 0) {
		ntokens++;
		depth += (c == '{') - (c == '}');
		if (c == ',' && depth == 1)
			key.data = NULL;
		if (c != '"')
			continue;
		if (key.data == NULL)
			key = string;
		else if (equals(key, "log"))
			e->text = string;
		else if (equals(key, "stream"))
			f->stream = string;
		else if (equals(key, "time"))
			f->time = string;
	}
	/* A quote remains if a string is not closed. */
	if (e->text.data == NULL || memchr(line.data, '"', line.len) != NULL)
		return (false);
	e->is_escaped = true;
	e->is_partial = final_newline(e->text) == 0;
	e->text.len -= final_newline(e->text);
	e->has_extras = ntokens != usual_tokens || line.len > 0;
	return (true);
}

static struct bk_container_line
parse_envelope(struct bk_bytes line, struct bk_time_context *c,
    struct bk_written_time *t)
{
	struct bk_container_line e = {0};
	struct fields f = {0};
	struct bk_bytes rest = line;

	/* A power failure can leave NULs before the next line. */
	for (; rest.len > 0 && *rest.data == '\0'; rest.len--)
		rest.data++;
	if (rest.len == 0 ||
	    !(*rest.data == '{' ? parse_docker : parse_cri)(rest, &f, &e) ||
	    (!equals(f.stream, "stdout") && !equals(f.stream, "stderr")) ||
	    f.time.len == 0 || !bk_time_parse(BK_SYNTAX_ISO, f.time, c, t))
		return ((struct bk_container_line){.text = line});
	e.stream = equals(f.stream, "stdout") ? BK_CONTAINER_STDOUT :
						BK_CONTAINER_STDERR;
	return (e);
}

struct bk_container_line
bk_container_line_locate(struct bk_bytes line, struct bk_time_context *c)
{
	struct bk_written_time t;

	return (parse_envelope(line, c, &t));
}

struct bk_container_line
bk_container_line_parse(struct bk_bytes line, struct bk_time_context *c)
{
	static uint8_t text[DOCKER_JSON_MAX];
	struct bk_written_time t;
	struct bk_container_line e = parse_envelope(line, c, &t);

	if (e.stream != 0)
		e.ms = bk_time_resolve(&t, c);
	if (e.is_escaped) {
		e.text.len = MIN(e.text.len, sizeof(text));
		e.text.len = bk_json_unescape(e.text, text);
		e.text = (struct bk_bytes){text,
		    MIN(e.text.len, BK_DOCKER_TEXT_MAX)};
		e.is_escaped = false;
	}
	return (e);
}
