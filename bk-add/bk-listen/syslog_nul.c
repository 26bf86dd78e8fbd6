/* syslog_nul.c - replaces the NUL after a syslog message, and preserves all others. */
#include "bk-add/bk-listen/syslog_nul.h"

#include <ctype.h>
#include <sys/param.h>

bool
syslog_has_priority(const uint8_t *text, size_t len)
{
	size_t n = 1;

	while (n < MIN(len, 4) && isdigit(text[n]))
		n++;
	return (n > 1 && n < len && text[0] == '<' && text[n] == '>');
}

/* Add text to the current line. Return whether that line begins with a priority. */
static bool
extend_line(struct syslog_nul *s, const uint8_t *text, const uint8_t *end)
{
	while (text < end && s->head_len < sizeof(s->head))
		s->head[s->head_len++] = *text++;
	return (syslog_has_priority(s->head, s->head_len));
}

size_t
syslog_nul_copy(struct syslog_nul *s, uint8_t *to, struct bk_bytes in)
{
	const uint8_t *at = in.data, *end = at + in.len;
	uint8_t *out = to;

	while (at < end) {
		const uint8_t *nul = memchr(at, '\0', (size_t)(end - at));
		const uint8_t *stop = nul != NULL ? nul + 1 : end, *newline;

		at += s->is_after_end && *at == '\n';
		out = mempcpy(out, at, (size_t)(stop - at));
		s->is_syslog |= extend_line(s, at, stop);
		if ((newline = memrchr(at, '\n', (size_t)(stop - at))) !=
		    NULL) {
			s->head_len = 0;
			s->is_syslog |= extend_line(s, newline + 1, stop);
		}
		at = stop;
		/* The last line of a message with a stack trace has no priority. */
		s->is_after_end = nul != NULL && s->is_syslog &&
		    (syslog_has_priority(s->head, s->head_len) || at == end ||
			*at == '<');
		if (!s->is_after_end)
			continue;
		/* A NUL on a line of its own must not add an empty entry. */
		if (s->head_len == 1)
			out--;
		else
			out[-1] = '\n';
		s->head_len = 0;
	}
	return ((size_t)(out - to));
}

bool
syslog_nul_ends(struct bk_bytes datagram)
{
	return (datagram.len > 0 && datagram.data[datagram.len - 1] == '\0' &&
	    syslog_has_priority(datagram.data, datagram.len));
}
