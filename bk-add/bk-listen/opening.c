/* opening.c - collects the first line of a connection until it shows the protocol. */
#include "bk-add/bk-listen/opening.h"

#include "base/xalloc.h"
#include "bk-add/bk-listen/syslog_nul.h"

#include <fnmatch.h>
#include <sys/param.h>

#define LINE_LIMIT 2048
#define DIGITS "0123456789"

static bool
matches(const char *pattern, const char *line)
{
	return (fnmatch(pattern, line, 0) == 0);
}

static enum protocol
classify(const char *line, bool is_whole)
{
	size_t digits = strspn(line, DIGITS);
	const char *message =
	    digits > 0 && line[digits] == ' ' ? line + digits + 1 : line;
	size_t method = strspn(line, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");

	if (syslog_has_priority((const uint8_t *)message, strlen(message)))
		return (PROTOCOL_SYSLOG);
	if (!is_whole)
		return (PROTOCOL_UNDECIDED);
	/* A logged request has more fields, or lacks the carriage return. */
	if (method > 0 && line[method] == ' ' &&
	    matches(" HTTP/[12].[01]\r\n", strchrnul(line + method + 1, ' ')))
		return (PROTOCOL_HTTP);
	if (message != line && matches("open [0-9]*", message)) {
		const char *offer = message + 5 + strspn(message + 5, DIGITS);

		if (matches(" relp_*=*", offer) ||
		    matches(" commands=*", offer) || strcmp(offer, " \n") == 0)
			return (PROTOCOL_RELP);
	}
	return (PROTOCOL_OTHER);
}

void
opening_put(struct opening *o, struct bk_bytes input)
{
	size_t len = MIN(input.len, LINE_LIMIT - bk_buf_len(&o->line));
	const uint8_t *newline = memchr(input.data, '\n', len);

	if (newline != NULL)
		len = (size_t)(newline + 1 - input.data);
	xbuf_put(&o->line, input.data, len);
	xbuf_put(&o->line, "", 1);
	o->line.end--;
	o->protocol = classify((const char *)bk_buf_head(&o->line),
	    newline != NULL || bk_buf_len(&o->line) == LINE_LIMIT);
	if (o->protocol != PROTOCOL_UNDECIDED)
		bk_buf_fini(&o->line);
}
