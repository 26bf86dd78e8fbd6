/* priority.c - gives the severity and the facility of a syslog message their names. */
#include "bk-read/fields/priority.h"

#include "bk-read/fields/address.h"
#include "bk-read/fields/span.h"
#include "format/time/time_syntax.h"

#include <sys/param.h>

/* No sender's address is longer. */
#define SENDER_MAX 64
#define DIGITS_MAX 3

enum { SEVERITIES = 8, FACILITIES = 24 };

static const char *const severities[SEVERITIES] = {"emerg", "alert", "crit",
    "err", "warning", "notice", "info", "debug"};
static const char *const facilities[FACILITIES] = {"kern", "user", "mail",
    "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv",
    "ftp", "ntp", "audit", "alert", "clock", "local0", "local1", "local2",
    "local3", "local4", "local5", "local6", "local7"};

static bool
is_sender(const uint8_t *start, const uint8_t *end)
{
	struct bk_bytes word = between(start, end - 1);

	return (end[-1] == ' ' &&
	    (is_address(word) || bk_bytes_equal(word, bk_text_bytes("local"))));
}

int
priority_take(struct bk_bytes *line)
{
	const uint8_t *end = line->data + line->len, *digits, *p;
	int priority = 0;

	if ((p = memchr(line->data, '<', MIN(line->len, SENDER_MAX))) == NULL ||
	    (p > line->data && !is_sender(line->data, p)))
		return (-1);
	for (digits = ++p;
	     p < end && p - digits < DIGITS_MAX && bk_time_is_digit(*p); p++)
		priority = 10 * priority + *p - '0';
	if (p == digits || p == end || *p != '>' ||
	    priority >= SEVERITIES * FACILITIES)
		return (-1);
	*line = between(p + 1, end);
	return (priority);
}

const char *
priority_value(int priority, const char *key)
{
	if (strcmp(key, PRIORITY_SEVERITY) == 0)
		return (severities[priority % SEVERITIES]);
	if (strcmp(key, PRIORITY_FACILITY) == 0)
		return (facilities[priority / SEVERITIES]);
	return (NULL);
}
