/* value_forms.c - classifies values such as 5xx, and translates them into expressions. */
#include "bk-read/fields/value_forms.h"

#include "base/text/prefix.h"
#include "base/xalloc.h"

#include <ctype.h>

enum {
	STATUS_CLASS = 1 << 0, /* 5xx or 50x */
	STAR = 1 << 1,
	ANCHOR = 1 << 2, /* The value begins with ^. */
	COMMA = 1 << 3,
	BAR = 1 << 4,
	BLANK = 1 << 5,
};

static bool
is_status_class(struct bk_bytes v)
{
	return (v.len == 3 && isdigit(v.data[0]) && tolower(v.data[2]) == 'x' &&
	    (isdigit(v.data[1]) || tolower(v.data[1]) == 'x'));
}

unsigned
value_forms_of(struct bk_bytes value)
{
	return ((is_status_class(value) ? STATUS_CLASS : 0) |
	    (bk_contains(value, "*") ? STAR : 0) |
	    (bk_begins_with(value, "^") ? ANCHOR : 0) |
	    (bk_contains(value, ",") ? COMMA : 0) |
	    (bk_contains(value, "|") ? BAR : 0) |
	    (bk_contains(value, " ") ? BLANK : 0));
}

static bool
is_one_of(uint8_t c, const char *set)
{
	return (c != '\0' && strchr(set, c) != NULL);
}

/* Removes the next item from a list, with the separators and blanks after it. */
static struct bk_bytes
take_item(struct bk_bytes *list)
{
	struct bk_bytes item = {list->data, 0};
	size_t end = 0;

	for (; end < list->len && !is_one_of(list->data[end], ",|"); end++)
		if (list->data[end] != ' ')
			item.len = end + 1;
	while (end < list->len && is_one_of(list->data[end], ",| "))
		end++;
	*list = (struct bk_bytes){list->data + end, list->len - end};
	return (item);
}

/* Returns whether the value has several items, each of them one word. */
static bool
is_list(struct bk_bytes value)
{
	size_t n = 0;

	for (; value.len > 0; n++) {
		struct bk_bytes item = take_item(&value);

		if (item.len == 0 || bk_contains(item, " "))
			return (false);
	}
	return (n > 1);
}

unsigned
value_forms_suspected(struct bk_bytes value)
{
	unsigned forms = value_forms_of(value);
	unsigned patterns = forms & (STATUS_CLASS | STAR | ANCHOR);

	/* Among values with blanks, "failed, retrying" is a sentence. */
	return (patterns != 0 || !is_list(value) ? patterns : forms);
}

void
value_forms_put_literal(struct bk_buf *out, struct bk_bytes text)
{
	for (size_t i = 0; i < text.len; i++) {
		uint8_t c = text.data[i];

		if (iscntrl(c))
			xbuf_printf(out, "\\x%02x", c);
		else
			xbuf_printf(out, "%s%c",
			    is_one_of(c, "\\^$.|?*+()[]{}") ? "\\" : "", c);
	}
}

/* Both * and .* stand for any text. */
static void
put_item(struct bk_buf *out, struct bk_bytes item)
{
	for (size_t i = 0; i < item.len; i++) {
		struct bk_bytes rest = {item.data + i, item.len - i};

		if (is_status_class(item) && !isdigit(*rest.data))
			xbuf_put_u8(out, '.');
		else if (*rest.data == '*')
			xbuf_printf(out, ".*");
		else if (!bk_begins_with(rest, ".*"))
			value_forms_put_literal(out,
			    (struct bk_bytes){rest.data, 1});
	}
}

void
value_forms_put_pattern(struct bk_buf *out, struct bk_bytes value)
{
	if (bk_begins_with(value, "^")) {
		xbuf_put(out, value.data, value.len);
	} else if (!is_list(value)) {
		xbuf_put_u8(out, '^');
		put_item(out, value);
		xbuf_put_u8(out, '$');
	} else {
		if (is_one_of(value.data[0], "([{") &&
		    is_one_of(value.data[value.len - 1], ")]}"))
			value =
			    (struct bk_bytes){value.data + 1, value.len - 2};
		xbuf_printf(out, "^(");
		while (value.len > 0) {
			put_item(out, take_item(&value));
			xbuf_printf(out, value.len > 0 ? "|" : ")$");
		}
	}
}
