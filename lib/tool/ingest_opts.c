/*
 * ingest_opts.c - validates the input and output options of bk-add and hub-pub.
 */
#include "config/opt/opt.h"
#include "tool/ingest.h"

static void
parse_format(const char *text, const char *tokens, struct bk_ingest_spec *spec)
{
	spec->format = bk_format_option(text, tokens);
	spec->keep = bk_format_uses(spec->format, 's');
}

void
bk_ingest_configure(const struct bk_ingest_opts *given, size_t max,
    const char *tokens, struct bk_ingest_spec *spec)
{
	struct bk_input_spec *in = &spec->input;

	bk_framing_configure(&given->framing, max, &in->framing);
	in->message = given->message;
	if (in->message != NULL) {
		in->framing.how = BK_FRAME_WHOLE;
		in->framing.multiline = false;
		bk_opt_warn_ignored((const char *[]){"null", "delimiter",
					"framed", "raw", "multiline", NULL},
		    "with -m");
	}
	spec->tee = given->tee;
	spec->unacked = given->unacked;
	if (spec->tee && given->format != NULL)
		bk_usage("options -o and -T are mutually exclusive");
	if (in->message != NULL && in->nfiles > 0)
		bk_usage("option -m cannot be used with a FILE operand");
	if (spec->unacked != NULL && given->framing.whole && in->nfiles > 1)
		bk_usage("options --unacked and -w together allow at most one "
			 "FILE");
	if (given->format != NULL)
		parse_format(given->format, tokens, spec);
}
