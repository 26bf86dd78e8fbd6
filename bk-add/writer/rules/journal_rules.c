/* journal_rules.c - applies the rules to the values of a journal entry in JSON. */
#include "bk-add/writer/rules/journal_rules.h"

#include "base/text/prefix.h"
#include "bk-add/writer/rules/expressions.h"
#include "bk-add/writer/rules/line_rules.h"
#include "format/json_scan.h"

#include <ctype.h>

static struct rule_text text;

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
journal_rules_omit(struct bk_bytes entry)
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
journal_rules_mask(uint8_t *data, size_t len, struct cuts cuts)
{
	struct bk_json_scan scan = bk_json_scan((struct bk_bytes){data, len});
	struct bk_bytes rest = {data, len};
	struct bk_json_member m;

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
