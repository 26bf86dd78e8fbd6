/* row.c - prints rows of text or JSON on standard output. */
#include "bk-bookied/offline/row.h"

#include "base/text/printable.h"
#include "base/xalloc.h"
#include "format/format.h"

#include <inttypes.h>
#include <stdio.h>

void
row_begin(struct row *r, const char *kind)
{
	if (r == NULL)
		return;
	if (!r->is_json) {
		(void)fputs(kind, stdout);
		return;
	}
	r->json = bk_json_begin(&r->line);
	r->json.upper_hex = true;
	row_text(r, "kind", kind);
}

void
row_int(struct row *r, const char *name, int64_t value)
{
	if (r == NULL)
		return;
	if (r->is_json)
		bk_json_int(&r->json, name, value);
	else
		(void)printf("\t%" PRId64, value);
}

void
row_text(struct row *r, const char *name, const char *value)
{
	if (r == NULL)
		return;
	if (r->is_json) {
		/* Omit the member if its value is not valid UTF-8. */
		if (bk_utf8_valid(bk_text_bytes(value)))
			bk_json_text(&r->json, name, value);
	} else {
		(void)putchar('\t');
		bk_print_printable(stdout, value, "");
	}
}

/* In text output, a flag is printed as its name if set, and otherwise
 * omitted. */
void
row_flag(struct row *r, const char *name, bool value)
{
	if (r == NULL)
		return;
	if (r->is_json)
		bk_json_bool(&r->json, name, value);
	else if (value)
		(void)printf("\t%s", name);
}

void
row_end(struct row *r)
{
	if (r == NULL)
		return;
	if (r->is_json)
		xcheck(bk_json_print(&r->json));
	else
		(void)putchar('\n');
}
