/* log_name.c - expands %h and %f in the name of a log. */
#include "bk-add/writer/conf/log_name.h"

#include "base/xalloc.h"
#include "bk-add/writer/conf/host.h"

#include "crypto/hashed_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The length of an altered value that keeps only one byte of the original. */
#define VALUE_MIN (BK_NAME_HASH_DIGITS + 2)

/* Copy `value` to `out` with its slashes replaced. Return false if it exceeds
 * `max` bytes or cannot be part of a name. A dot in a directory's name is
 * refused too, because it would look like a replaced slash. */
static bool
copy_unaltered(const char *value, size_t max, bool leads, char *out)
{
	const char *slash = strrchr(value, '/');
	char name[BK_NAME_MAX + 2] = "_";
	size_t len = strlen(value);

	if (len > max ||
	    (slash != NULL &&
		memchr(value, '.', (size_t)(slash - value)) != NULL))
		return (false);
	for (size_t i = 0; i <= len; i++)
		name[i + 1] = out[i] = (char)(value[i] == '/' ? '.' : value[i]);
	return (bk_named_log_valid(leads ? out : name));
}

/* Write a form of `value` that has at most `max` bytes. Set `leads` if the name
 * starts with the value. With `dotless`, each dot becomes an underscore, so a
 * value with an underscore of its own is altered. */
static void
put_value(const char *value, size_t max, bool leads, bool dotless, char *out)
{
	if ((dotless && strchr(value, '_') != NULL) ||
	    !copy_unaltered(value, max, leads, out))
		bk_hashed_name(value, max, out);
	while (dotless && (out = strchr(out, '.')) != NULL)
		*out = '_';
}

bool
log_name_expand(const char *format, const char *file,
    char name[BK_NAME_MAX + 1])
{
	const char *host = host_name();
	size_t len = 0, nvalues = 0, fixed = strlen(format), room;
	/* With dots in both values, the border between them would be unclear. */
	bool dotless = strstr(format, "%f") != NULL;

	for (const char *p = format; (p = strchr(p, '%')) != NULL; p += 2) {
		if (p[1] != 'h' && (p[1] != 'f' || file == NULL))
			return (false);
		nvalues++;
		fixed -= 2;
	}
	if (fixed + nvalues * VALUE_MIN > BK_NAME_MAX)
		return (false);
	room = BK_NAME_MAX - fixed;
	for (const char *p = format; *p != '\0'; p++) {
		if (*p != '%') {
			name[len++] = *p;
			continue;
		}
		/* A value gets at most an equal share of the remaining room. */
		p++;
		put_value(*p == 'h' ? host : file, room / nvalues--, len == 0,
		    dotless && *p == 'h', name + len);
		room -= strlen(name + len);
		len += strlen(name + len);
	}
	name[len] = '\0';
	return (bk_named_log_valid(name));
}

char *
log_name_glob(const char *format, const char *pattern)
{
	static const char marker[] = "F1LE";
	char name[BK_NAME_MAX + 1], *glob, *to;

	if (!log_name_expand(format, marker, name))
		return (NULL);
	to = glob = xcalloc(strlen(name) + 1, strlen(pattern) + 1);
	for (const char *at = name; *at != '\0';) {
		if (strncmp(at, marker, strlen(marker)) != 0) {
			*to++ = *at++;
			continue;
		}
		at += strlen(marker);
		for (const char *p = pattern; *p != '\0'; p++)
			*to++ = (char)(*p == '/' ? '?' : *p);
		*to++ = '*'; /* An altered value ends with a hash. */
	}
	return (glob);
}
