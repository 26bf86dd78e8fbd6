/* timestamp_impl.h - the fields of a date and time that the user typed. */
#ifndef BK_TIMESTAMP_IMPL_H
#define BK_TIMESTAMP_IMPL_H

#include <stdint.h>

struct bk_date_fields {
	/* Each of these is -1 if it was not given. January is 1, Sunday is 0. */
	int year, month, day, weekday, hour;
	int minute, second, ms;
	bool has_day_word; /* "today", "yesterday" or "tomorrow" was given. */
	int days_ahead;    /* -1 for yesterday, 0 for today, 1 for tomorrow. */
	int direction;     /* -1 for "last", 1 for "next", and otherwise 0. */
	bool has_offset;
	int offset;   /* Seconds east of UTC. */
	char zone[8]; /* An abbreviation such as "cet", or "". */
};

/* Split lower-case text into its parts, which may come in any order. Whether
 * the date exists is not checked. Returns 0 or -1. *why is replaced only
 * if the text resembles a date, so that a specific reason is known. */
int bk_date_scan(const char *text, struct bk_date_fields *f, const char **why);

#endif
