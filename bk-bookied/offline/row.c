/* row.c - prints rows of text or JSON on standard output. */
#include "bk-bookied/offline/row.h"

#include "base/text/printable.h"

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
	r->object = json_object();
	row_text(r, "kind", kind);
}

void
row_int(struct row *r, const char *name, int64_t value)
{
	if (r == NULL)
		return;
	if (r->is_json)
		(void)json_object_set_new(r->object, name, json_integer(value));
	else
		(void)printf("\t%" PRId64, value);
}

void
row_text(struct row *r, const char *name, const char *value)
{
	if (r == NULL)
		return;
	if (r->is_json) {
		(void)json_object_set_new(r->object, name, json_string(value));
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
		(void)json_object_set_new(r->object, name, json_boolean(value));
	else if (value)
		(void)printf("\t%s", name);
}

void
row_end(struct row *r)
{
	if (r == NULL)
		return;
	if (r->is_json)
		(void)json_dumpf(r->object, stdout, JSON_COMPACT);
	(void)putchar('\n');
	json_decref(r->object);
	r->object = NULL;
}
