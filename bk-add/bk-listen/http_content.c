/* http_content.c - examines the content type and the first bytes of a body. */
#include "bk-add/bk-listen/http_content.h"

#include "base/text/prefix.h"
#include "format/json_scan.h"
#include "format/split/file_magic.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

/* This many bytes suffice to recognize a binary format. */
#define BINARY_START 64
#define UTF8_BOM "\xef\xbb\xbf"
#define NOT_LINES(what, remedy) \
	"storing an HTTP body that is " what ", not lines; " remedy
#define USE_JSON_LINES \
	"set the sender's format to JSON lines (Format json_lines in Fluent Bit)"

/* Return whether the first bytes include a control character that text does not have. */
static bool
has_control(struct bk_bytes b)
{
	for (size_t i = 0; i < MIN(b.len, BINARY_START); i++)
		if (iscntrl(b.data[i]) && !isspace(b.data[i]) &&
		    strchr("\a\b\033", b.data[i]) == NULL)
			return (true);
	return (false);
}

/* Senders use zlib and framed Snappy in addition to the compression formats of files. */
static bool
is_compressed(struct bk_bytes b)
{
	bool has_zlib_header =
	    b.len > 2 && b.data[0] == 0x78 && (0x7800 + b.data[1]) % 31 == 0;

	return (bk_file_compression(b) != NULL ||
	    bk_begins_with(b, "\xff\x06") ||
	    (has_zlib_header && (b.data[1] == 0x9c || has_control(b))));
}

/* Look for a map or an array, and then for a short string, such as a key. */
static bool
is_msgpack(struct bk_bytes b)
{
	bool is_short = b.data[0] > 0x80 && b.data[0] <= 0x9f;
	bool is_long =
	    b.len > 1 && (b.data[0] & 0xfc) == 0xdc && b.data[1] < ' ';

	if (!is_short && !is_long)
		return (false);
	for (size_t i = 1; i < MIN(b.len, BINARY_START); i++) {
		size_t n = 0;

		while (
		    i + 1 + n < b.len && n < 31 && isprint(b.data[i + 1 + n]))
			n++;
		if (b.data[i] > 0xa0 && b.data[i] <= 0xa0 + n)
			return (true);
	}
	return (false);
}

/* Return the next byte that is not white space, or -1, and set *at to its offset. */
static int
peek(struct bk_bytes b, size_t *at)
{
	while (*at < b.len && isspace(b.data[*at]))
		++*at;
	return (*at < b.len ? b.data[*at] : -1);
}

/* Return the end of the JSON array or object at `at`, or else SIZE_MAX. */
static size_t
json_end(struct bk_bytes b, size_t at)
{
	struct bk_bytes rest = {b.data + at, b.len - at}, string;
	uint8_t c;

	for (size_t depth = 0; (c = bk_json_token(&rest, &string)) != 0;)
		if (c == '[' || c == '{')
			depth++;
		else if ((c == ']' || c == '}') && --depth == 0)
			return (b.len - rest.len);
	return (SIZE_MAX);
}

/* Move *at past white space, and return whether a JSON object begins there. */
static bool
begins_object(struct bk_bytes b, size_t *at)
{
	size_t inside;

	if (peek(b, at) != '{')
		return (false);
	inside = *at + 1;
	return (peek(b, &inside) == '"' || peek(b, &inside) == '}');
}

/* Return the offset after a byte order mark, which .NET programs put before JSON. */
static size_t
text_start(struct bk_bytes b)
{
	return (bk_begins_with(b, UTF8_BOM) ? strlen(UTF8_BOM) : 0);
}

/* Return whether an array of objects is the whole body, or would be split into its lines. An
 * array that fits in one of several lines is JSON lines, or the start of a line of text. */
static bool
is_json_array(const struct http_content *c)
{
	struct bk_bytes b = c->start;
	size_t at = text_start(b), end;
	bool spans_lines;

	if (peek(b, &at) != '[' || !begins_object(b, &(size_t){at + 1}))
		return (false);
	if ((end = json_end(b, at)) == SIZE_MAX)
		return (!c->is_whole);
	spans_lines = memchr(b.data + at, '\n', end - at) != NULL;
	return (peek(b, &end) == -1 || (spans_lines && !c->joins_lines));
}

/* Return whether a second object follows, and the first is not one line of its own. */
static bool
is_concatenated_json(const struct http_content *c)
{
	struct bk_bytes b = c->start;
	size_t at = text_start(b), end, next;
	bool shares_line, spans_lines;

	if (!begins_object(b, &at))
		return (false);
	end = next = json_end(b, at);
	if (peek(b, &next) == ',')
		next++;
	if (!begins_object(b, &next))
		return (false);
	shares_line = memchr(b.data + end, '\n', next - end) == NULL;
	spans_lines = memchr(b.data + at, '\n', end - at) != NULL;
	return (shares_line || (spans_lines && !c->joins_lines));
}

static bool
has_type(const struct http_content *c, const char *part)
{
	const char *found = c->type != NULL ? strcasestr(c->type, part) : NULL;

	return (found != NULL && found < strchrnul(c->type, ';'));
}

const char *
http_content_warning(const struct http_content *c)
{
	struct bk_bytes b = c->start;

	if (is_compressed(b))
		return (NOT_LINES("compressed data",
		    "turn off the sender's compression, or use gzip with the header Content-Encoding: gzip"));
	if (has_type(c, "msgpack") || is_msgpack(b))
		return (NOT_LINES("MessagePack", USE_JSON_LINES));
	/* protobuf begins with the byte of a newline if its field 1 is a message. */
	if (has_type(c, "protobuf") || (b.data[0] == '\n' && has_control(b)))
		return (NOT_LINES("protobuf", USE_JSON_LINES));
	if (has_type(c, "vnd.fdo.journal") || bk_begins_with(b, "__CURSOR=") ||
	    bk_begins_with(b, "__REALTIME_TIMESTAMP="))
		return (NOT_LINES("journald's export format",
		    "use bk-journal, or send the output of journalctl -o json"));
	if (is_json_array(c))
		return (NOT_LINES("a JSON array", USE_JSON_LINES));
	if (is_concatenated_json(c))
		return (NOT_LINES("concatenated JSON", USE_JSON_LINES));
	return (NULL);
}
