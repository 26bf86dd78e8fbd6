/* pairs.c - takes fields from key=value pairs, with logfmt's quoting. */
#include "bk-read/fields/fields_impl.h"

#include "base/text/prefix.h"

/* Finds the pairs that begin before the offset `limit`. A word ends at a blank outside
 * quotes. A quote that is never closed is ordinary text, unless it begins a value. */
static void
scan_pairs(struct fields *f, struct bk_bytes line, size_t limit)
{
	const uint8_t *end = line.data + limit,
		      *line_end = line.data + line.len;
	bool has_quotes = true;

	for (const uint8_t *p = line.data; p < end; p += p < end) {
		const uint8_t *word = p, *value = NULL, *close;

		while (p < end && *p != '=' && *p != '"' && !is_blank(*p))
			p++;
		if (p > word && p < end && *p == '=')
			value = ++p;
		for (; p < end && !is_blank(*p); p++) {
			if (*p != '"' || (!has_quotes && p != value))
				continue;
			if ((close = bk_json_string_end(p, end)) < end)
				p = close;
			else if (p == value)
				p = end - 1;
			else
				has_quotes = false;
		}
		if (value != NULL)
			offer(f,
			    (struct bk_bytes){word, (size_t)(value - 1 - word)},
			    (struct bk_bytes){value,
				(size_t)((p < end ? p : line_end) - value)});
	}
}

void
pairs_read(struct fields *f, struct bk_bytes line, size_t limit)
{
	begin_scan(f);
	scan_pairs(f, line, limit);
	for (size_t i = 0; i < f->n; i++) {
		struct bk_bytes value = f->keys[i].raw;

		if (value.data == NULL || f->values[i].data != NULL)
			continue;
		if (bk_begins_with(value, "\"")) {
			const uint8_t *close = bk_json_string_end(value.data,
			    value.data + value.len);

			value.data++;
			value.len = (size_t)(close - value.data);
			value = unescape(f, value, &f->keys[i].decoded);
		}
		set_value(f, i, value);
	}
}
