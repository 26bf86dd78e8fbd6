/* figures.h - prints the figures of a summary, as a part of a row of --stats. */
#ifndef READ_FIGURES_H
#define READ_FIGURES_H

#include "bk-read/print/summary.h"
#include "format/json.h"

/* The layout on a terminal. It begins zeroed, except for `ndigits`. */
struct figure_columns {
	int ndigits; /* Fractions are rounded to this many significant digits. */
	int widths[FIGURES];
	struct decimal highest; /* The p99 that gets the longest bar. */
};

void figures_put_json(struct bk_json *j, const struct summary *s);
/* Appends each figure after a tab. */
void figures_put_tabs(struct bk_buf *line, const struct summary *s);

/* Extends the layout so that a summary fits. */
void figures_measure(struct figure_columns *c, const struct summary *s);
/* Returns the width of all columns, each with the gap before it. */
int figures_width(const struct figure_columns *c);
/* Appends the columns of a measured summary, or their titles for NULL. */
void figures_put_columns(struct bk_buf *line, const struct figure_columns *c,
    const struct summary *s);
/* Returns the length of a measured summary's bar, from 0 to 1. */
double figures_share(const struct figure_columns *c, const struct summary *s);

#endif
