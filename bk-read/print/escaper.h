/* escaper.h - keeps the parts of a format from breaking a row or controlling a
 * terminal. */
#ifndef READ_ESCAPER_H
#define READ_ESCAPER_H

#include "base/buf.h"

struct escaper {
	enum {
		ESCAPES_NOTHING,
		ESCAPES_FIELDS, /* The control characters in %{KEY}. */
		/* The backslashes and control characters in all values, and the control
		 * characters other than tabs in literal text. */
		ESCAPES_ROW
	} scope;
	bool
	    ends_line; /* With ESCAPES_ROW, the last part ended with a newline. */
	struct bk_buf part;
};

/* Escapes a part of a format; see bk_part_fn. */
void escaper_rewrite(struct escaper *e, char letter, struct bk_buf *out,
    size_t len);
/* Removes the final newline of a row, which has been escaped by now. */
void escaper_end_row(struct escaper *e, struct bk_buf *out);
void escaper_fini(struct escaper *e);

#endif
