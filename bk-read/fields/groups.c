/* groups.c - takes fields from the named groups of --grep. */
#include "bk-read/fields/fields_impl.h"

void
groups_compile(struct fields *f)
{
	for (size_t i = 0; i < f->o->grep.n; i++) {
		struct expression *e = &f->expressions[f->nexpressions];
		bool is_used = false;

		expression_init(e, "grep", f->o->grep.values[i],
		    f->o->ignore_case);
		for (size_t k = 0; k < f->n; k++)
			if (expression_has_group(e, f->keys[k].text))
				is_used = f->keys[k].is_group = true;
		if (is_used)
			f->nexpressions++;
		else
			expression_fini(e);
	}
}

/* A group is taken from the first form of the entry that its expression matches. */
void
groups_read(struct fields *f, struct bk_bytes text, struct bk_bytes payload)
{
	struct bk_bytes forms[] = {text, payload}, value;
	enum short_result converted = f->o->journal ?
	    short_convert(&f->short_format, payload, &forms[0]) :
	    SHORT_FOREIGN;

	if (converted == SHORT_FOREIGN)
		forms[0] = envelope_remove_crs(&f->envelope, text);
	for (size_t i = 0; i < f->nexpressions; i++) {
		struct expression *e = &f->expressions[i];
		size_t nforms = bk_bytes_equal(forms[0], forms[1]) ? 1 : 2;
		size_t form = 0;

		while (form < nforms &&
		    expression_test(e, forms[form], &f->failure) != 1)
			form++;
		for (size_t k = 0; form < nforms && k < f->n; k++)
			if (f->keys[k].is_group &&
			    bk_regex_group(e->matched, forms[form],
				f->keys[k].text, &value))
				set_value(f, k, value);
	}
}
