/*
 * printer.c - prints entries or messages in the output format that the options
 * select.
 */
#include "format/print/printer.h"

#include "config/opt/opt.h"

#include <stdint.h>
#include <unistd.h>

void
bk_printer_configure(const struct bk_printer_opts *given, const char *tokens,
    struct bk_printer *p)
{
	const struct bk_framing_opts *f = &given->framing;
	int ways = f->null + (f->delim != NULL) + f->framed + (f->raw != NULL) +
	    given->json + (given->format != NULL);

	if (ways > 1)
		bk_usage("options -0, -d, -r, --raw, -J and -o are mutually "
			 "exclusive");
	bk_framing_configure(f, SIZE_MAX, &p->framing);
	p->framing.escapes = ways == 0 && isatty(STDOUT_FILENO);
	p->json = given->json;
	if (given->format != NULL)
		p->format = bk_format_option(given->format, tokens);
}

void
bk_printer_fini(struct bk_printer *p)
{
	bk_format_free(p->format);
}

static int
put_json(const struct bk_printer *p, void *arg, struct bk_bytes payload,
    struct bk_buf *out)
{
	if (bk_buf_reserve(out, 1) == NULL)
		return (-1);
	out->data[out->end++] = '{';
	if (p->members(arg, out) == -1 || bk_json_payload(out, payload) == -1 ||
	    bk_buf_reserve(out, 2) == NULL)
		return (-1);
	out->data[out->end++] = '}';
	out->data[out->end++] = '\n';
	return (0);
}

int
bk_printer_put(const struct bk_printer *p, void *arg, struct bk_bytes payload,
    struct bk_buf *out)
{
	if (p->json)
		return (put_json(p, arg, payload, out));
	if (p->format != NULL)
		return (bk_format_put(p->format, p->value, arg, out));
	return (bk_frame_put(&p->framing, payload, true, out));
}
