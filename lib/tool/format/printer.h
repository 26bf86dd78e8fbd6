/* printer.h - items in the form asked for: framed, by a format, or JSON. */
#ifndef BK_PRINTER_H
#define BK_PRINTER_H

#include "tool/format/format.h"
#include "tool/format/framing.h"

/* The values of the options. */
struct bk_printer_opts {
	struct bk_framing_opts framing;
	const char *format; /* -o, or NULL */
	bool json;          /* -J */
};

struct bk_printer {
	struct bk_framing_spec framing;
	struct bk_format *format; /* or NULL */
	bool json;
	bk_value_fn *value; /* the format's tokens */
	/* What stands in a JSON object before the payload, each member with a
	 * comma behind it; 0, or -1 when out of memory. */
	int (*members)(void *arg, struct bk_buf *out);
};

/* Fill in all but value and members. tokens: of the format. Usage errors end the
 * program. */
void bk_printer_take(const struct bk_printer_opts *given, const char *tokens,
    struct bk_printer *p);
void bk_printer_fini(struct bk_printer *p);

/* Append an item; 0, or -1 when out of memory. */
int bk_printer_put(const struct bk_printer *p, void *arg,
    struct bk_bytes payload, struct bk_buf *out);

#endif
