/* journal_rules.c - applies the rules to the values of a journal entry in JSON. */
#include "bk-add/writer/rules/line_rules.h"

#include "base/text/prefix.h"
#include "bk-add/writer/rules/expressions.h"
#include "format/journal_json.h"
#include "format/json_scan.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STREAM_NAME_SIZE 80

/* journald and the container runtimes cut a long line into several entries. */
struct cuts {
	bool before, after;
};

static struct rule_text text;
/* The names of the streams whose last message was cut. */
static char **cut_streams;
static size_t ncut_streams;

static bool
has_value(struct bk_bytes entry, const char *name, const char *value)
{
	return (
	    bk_bytes_equal(bk_journal_get(entry, name), bk_text_bytes(value)));
}

/* Write the name of the entry's stream, and return its index in cut_streams, or else ncut_streams. */
static size_t
find_stream(struct bk_bytes entry, char name[static STREAM_NAME_SIZE])
{
	struct bk_bytes id = bk_journal_get(entry, "CONTAINER_ID");
	/* Only the priority distinguishes a container's two streams. */
	bool is_stderr = id.len > 0 && has_value(entry, "PRIORITY", "\"3\"");
	size_t i = 0;

	if (id.len == 0)
		id = bk_journal_get(entry, "_STREAM_ID");
	(void)snprintf(name, STREAM_NAME_SIZE, "%d%.*s", is_stderr, (int)id.len,
	    id.len > 0 ? (const char *)id.data : "");
	while (i < ncut_streams && strcmp(cut_streams[i], name) != 0)
		i++;
	return (i);
}

static struct cuts
find_cuts(struct bk_bytes entry)
{
	char name[STREAM_NAME_SIZE];
	struct cuts c = {.before = ncut_streams > 0 &&
		find_stream(entry, name) < ncut_streams};

	if (bk_contains(entry, "\"CONTAINER_PARTIAL_") ||
	    bk_contains(entry, "\"line-max\"")) {
		struct bk_bytes ordinal =
		    bk_journal_get(entry, "CONTAINER_PARTIAL_ORDINAL");

		c.before |= ordinal.len > 0 &&
		    !bk_bytes_equal(ordinal, bk_text_bytes("\"1\""));
		c.after =
		    has_value(entry, "CONTAINER_PARTIAL_MESSAGE", "\"true\"") ||
		    has_value(entry, "_LINE_BREAK", "\"line-max\"");
	}
	return (c);
}

/* Remember whether the entry leaves its stream inside a line. */
static void
record_cuts(struct bk_bytes entry, struct cuts c)
{
	char name[STREAM_NAME_SIZE];
	size_t i;

	if (!c.before && !c.after)
		return;
	i = find_stream(entry, name);
	if (c.after && i == ncut_streams) {
		cut_streams = rules_require(
		    reallocarray(cut_streams, i + 1, sizeof(*cut_streams)));
		cut_streams[ncut_streams++] = rules_require(strdup(name));
	} else if (!c.after && i < ncut_streams) {
		free(cut_streams[i]);
		cut_streams[i] = cut_streams[--ncut_streams];
	}
}

/* Collect the next string or array of bytes in a value, which lists several if the field is
 * repeated. Return false if there is none. */
static bool
next_text(struct bk_bytes *value)
{
	const uint8_t *p = value->data, *end = p + value->len;

	text.n = 0;
	for (const uint8_t *start = p; p < end; start = ++p) {
		if (*p == '"') {
			p = bk_json_string_end(p, end);
			rule_text_add(&text,
			    (struct bk_bytes){start + 1,
				(size_t)(p - start - 1)},
			    SPELLING_JSON);
			p += p < end;
			break;
		}
		if (*p == ']' && text.n > 0)
			break;
		if (!isdigit(*p))
			continue;
		while (p + 1 < end && p < start + 2 && isdigit(p[1]))
			p++;
		rule_text_add(&text,
		    (struct bk_bytes){start, (size_t)(p + 1 - start)},
		    SPELLING_NUMBER);
	}
	*value = (struct bk_bytes){p, (size_t)(end - p)};
	return (text.n > 0);
}

bool
rules_omit_journal(struct bk_bytes entry)
{
	struct bk_json_scan scan = bk_json_scan(entry);
	struct bk_json_member m;

	while (rules_have_omit() && bk_json_next(&scan, &m)) {
		struct bk_bytes first = m.value;

		if (!bk_bytes_equal(m.key, bk_text_bytes("MESSAGE")))
			continue;
		/* A repeated MESSAGE counts as several lines. */
		return (next_text(&m.value) && !next_text(&m.value) &&
		    next_text(&first) &&
		    expressions_omit(rule_text_decode(&text)));
	}
	return (false);
}

/* Only journald can set these fields, and readers need them to order the entries. */
static bool
is_spared(struct bk_bytes key)
{
	return (bk_begins_with(key, "__") ||
	    bk_bytes_equal(key, bk_text_bytes("_BOOT_ID")) ||
	    (bk_begins_with(key, "_SOURCE_") &&
		bk_contains(key, "_TIMESTAMP")));
}

static void
mask_value(struct bk_bytes value, struct cuts cuts)
{
	while (next_text(&value))
		expressions_mask(&text, rule_text_decode(&text), cuts.before,
		    cuts.after);
}

void
rules_mask_journal(uint8_t *data, size_t len)
{
	struct bk_json_scan scan = bk_json_scan((struct bk_bytes){data, len});
	struct bk_bytes rest = {data, len};
	struct bk_json_member m;
	struct cuts cuts;

	if (!rules_have_mask())
		return;
	cuts = find_cuts(rest);
	record_cuts(rest, cuts);
	while (bk_json_next(&scan, &m)) {
		if (bk_bytes_equal(m.key, bk_text_bytes("MESSAGE")))
			mask_value(m.value, cuts);
		else if (!is_spared(m.key))
			mask_value(m.value, (struct cuts){0});
		rest = (struct bk_bytes){scan.at, (size_t)(scan.end - scan.at)};
	}
	if (!scan.is_valid) {
		text.n = 0;
		rule_text_add(&text, rest, SPELLING_PLAIN);
		expressions_mask(&text, rest, false, false);
	}
	expressions_end_entry(true);
}
