/*
 * printer.h - prints entries or messages as framed payloads, with a format
 * string, or as JSON.
 */
#ifndef BK_PRINTER_H
#define BK_PRINTER_H

#include "format/format.h"
#include "format/split/framing.h"

/* The values of the output options. */
struct bk_printer_opts {
	struct bk_framing_opts framing;
	const char *format; /* The format string from -o, or NULL. */
	bool json;          /* True if -J was given. */
};

struct bk_printer {
	struct bk_framing_spec framing;
	struct bk_format *format; /* The compiled -o format, or NULL. */
	bool json;
	/* Supplies the values for tokens such as %s in the -o format. */
	bk_value_fn *value;
	/* Appends the JSON members that precede the payload, each followed by a
	 * comma. Returns 0, or -1 when out of memory. */
	int (*members)(void *arg, struct bk_buf *out);
};

/* Initialize p from the options. The caller sets p->value and p->members.
 * `tokens` lists the letters allowed after "%" in a format string. Exits on a
 * usage error. */
void bk_printer_configure(const struct bk_printer_opts *given,
    const char *tokens, struct bk_printer *p);
void bk_printer_fini(struct bk_printer *p);

/* Append one entry or message to `out` in the selected output format. Returns
 * 0, or -1 when out of memory. */
int bk_printer_put(const struct bk_printer *p, void *arg,
    struct bk_bytes payload, struct bk_buf *out);

#endif
