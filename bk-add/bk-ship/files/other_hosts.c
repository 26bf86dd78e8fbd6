/* other_hosts.c - finds the logs that a name with %h has under other host names. */
#include "bk-add/bk-ship/files/other_hosts.h"

#include "base/log/log.h"
#include "bk-add/writer/conf/log_name.h"

#include <bsd/string.h>
#include <stdio.h>

/* This bounds the cost of a first run among many hosts. A step is a pass over the names,
 * or the examination of one log. */
#define STEPS_MAX 2000

/* Set *start to the offset of the host name in o->target, and return the text after it.
 * Return NULL if it is not found. */
static const char *
split_target(const struct options *o, size_t *start)
{
	const char *format = o->name_format, *at = strstr(format, "%h");
	bool has_file = strstr(format, "%f") != NULL;
	char host[BK_NAME_MAX + 1];
	size_t len, total = strlen(o->target);

	if (at == NULL ||
	    !log_name_expand(has_file ? "x%h%f" : "x%hf", "f", host))
		return (NULL);
	len = strlen(host) - 2;
	*start = at == strchr(format, '%') ? (size_t)(at - format) :
					     total - strlen(at + 2) - len;
	return (
	    *start < total && strncmp(o->target + *start, host + 1, len) == 0 ?
		o->target + *start + len :
		NULL);
}

enum bk_status
other_hosts_search(struct other_hosts *h, struct bk_client *c,
    const struct options *o, bool (*accept)(void *arg, char *log), void *arg)
{
	size_t start = 0;
	const char *suffix = split_target(o, &start);
	char log[2 * BK_NAME_MAX + 1];
	enum bk_status status;

	if (suffix == NULL)
		return (BK_OK);
	(void)snprintf(log, sizeof(log), "%.*s%s%s", (int)start, o->target,
	    h->former, suffix);
	if (*h->former != '\0' && accept(arg, log))
		return (BK_OK);
	if (!h->is_listed &&
	    (status = bk_named_logs_list(c, &h->names)) != BK_OK)
		return (status);
	h->is_listed = true;
	for (size_t i = 0; i < h->names.nchildren && h->steps < STEPS_MAX;
	     i++) {
		const char *name = h->names.children[i];
		size_t len = strlen(name), fixed = start + strlen(suffix);

		if (len <= fixed || strncmp(name, o->target, start) != 0 ||
		    strcmp(name + len - strlen(suffix), suffix) != 0 ||
		    strcmp(name, o->target) == 0)
			continue;
		h->steps++;
		(void)strlcpy(log, name, sizeof(log));
		if (accept(arg, log)) {
			(void)snprintf(h->former, sizeof(h->former), "%.*s",
			    (int)(len - fixed), name + start);
			return (BK_OK);
		}
	}
	if (h->steps++ >= STEPS_MAX)
		bk_log(BK_LOG_INFO,
		    "%s: there are too many logs to search for a former host name",
		    o->source);
	return (BK_OK);
}
