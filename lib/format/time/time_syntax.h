/* time_syntax.h - parses the ways in which log files write a time. */
#ifndef BK_TIME_SYNTAX_H
#define BK_TIME_SYNTAX_H

#include "base/buf.h"
#include "format/time/repeated_hour.h"

#define BK_ZONE_SIZE 35
/* The bytes that may separate a date from its time of day. */
#define BK_TIME_SEPARATORS "T :_-t\t"
/* Times that differ by no more than this are only slightly out of order. */
#define BK_TIME_SLACK_MS 60000

enum bk_time_syntax {
	BK_SYNTAX_NONE,
	BK_SYNTAX_ISO,
	BK_SYNTAX_ISO_BASIC,
	BK_SYNTAX_SLASHES,
	BK_SYNTAX_SYSLOG,
	BK_SYNTAX_CTIME,
	BK_SYNTAX_ACCESS,
	BK_SYNTAX_DAY_FIRST,
	BK_SYNTAX_YEAR_FIRST,
	BK_SYNTAX_JAVA,
	BK_SYNTAX_GIN,
	BK_SYNTAX_DOTTED,
	BK_SYNTAX_MYSQL,
	BK_SYNTAX_MARIADB,
	BK_SYNTAX_GLOG,
	BK_SYNTAX_KLOG,
	BK_SYNTAX_LOG4J,
	BK_SYNTAX_UNIX,
	BK_SYNTAX_CUSTOM, /* A format for strptime(). */
};

/* How clearly an AM, PM or offset belongs to the time, and not to the message. */
enum bk_time_suffix {
	BK_SUFFIX_CLEAR,
	BK_SUFFIX_LIKELY,
	BK_SUFFIX_DOUBTFUL,
};

/* How many times of an input had such a suffix, and whether any was not doubtful. */
struct bk_suffix_usage {
	int64_t with, without;
	bool is_confirmed;
};

/* A time as it is written. Unix time is a number of seconds on 1970-01-01. */
struct bk_written_time {
	int64_t second;
	int year;          /* 0 if the year is missing. */
	int possible_year; /* A number after a time that has no year, or 0. */
	int month, day, hour, minute, ms;
	int offset;   /* The zone, in seconds east of UTC. */
	int pm_shift; /* The hours that AM or PM has added to `hour`. */
	enum bk_time_suffix pm_suffix, offset_suffix;
	bool has_offset, has_pm, has_short_hour;
	bool lacks_seconds;
	bool zone_may_be_text; /* The zone may be the start of the message. */
	bool zone_may_be_host; /* A tag of syslog follows the zone. */
	/* Otherwise its name or abbreviation, or "". */
	char zone[BK_ZONE_SIZE];
};

/* What one input's previous times say about the next. Zero it to initialize it. */
struct bk_time_context {
	/* The text of the last time up to its minutes, which is rarely parsed again. */
	uint8_t head[30], head_len, head_syntax;
	struct bk_written_time head_time;
	/* An hour of local time, and the zone's offsets a day before and after it. */
	int64_t local_hour;
	int offsets[2];
	char zone[BK_ZONE_SIZE]; /* The written zone to which they belong. */
	/* True if the times are not stored, so zones do not matter. */
	bool is_quiet;
	bool is_local; /* True if the offsets are those of the local zone. */
	/* True if the offsets are those of a common abbreviation, or of another season. */
	bool is_foreign;
	struct bk_suffix_usage pm_usage, offset_usage;
	/* The times that named their zone, less those that did not. */
	int64_t zone_balance;
	/* The last written time, in seconds, whose abbreviation was read as text. */
	int64_t text_zone_time;
	/* Whether any time had no zone, and whether any got a foreign abbreviation's offset. */
	bool had_no_zone, had_foreign_zone;
	/* The parser sets this when it refuses a date such as 03.13.2025. */
	bool saw_month_first;
	/* The last two different times, because one of them may be wild. */
	int64_t previous_ms, earlier_ms;
	struct bk_repeated_hour repeated;
	int64_t now_ms;      /* The caller keeps this close to the present. */
	int64_t modified_ms; /* When the input file was last written, or 0. */
	const char *input_name; /* The name for warnings, or NULL. */
};

/* Parse the time at the start of `text`. `syntax` is not BK_SYNTAX_CUSTOM. */
bool bk_time_parse(enum bk_time_syntax syntax, struct bk_bytes text,
    struct bk_time_context *c, struct bk_written_time *t);
/* Apply the AM or PM and the zone with which `text`, which follows a time, may begin. */
void bk_time_parse_suffix(struct bk_bytes text, bool allows_pm,
    struct bk_written_time *t);
/* Apply the zone with which `text` is known to begin, and return its length. */
size_t bk_time_parse_zone(struct bk_bytes text, struct bk_written_time *t);
const char *bk_time_syntax_name(enum bk_time_syntax syntax);
/* Return the elements of a built-in syntax, one in each byte. */
const char *bk_time_pattern(enum bk_time_syntax syntax);
/* Return the shapes that an element's text may have, separated by '|', or NULL if the element
 * stands for itself. In a shape, a digit stands for any digit, a letter for any letter of its
 * case, and '*' for a separator or a dot. */
const char *bk_time_element_shapes(char element);

/* Like bk_time_parse(), with a format for strptime() in which %f is a fraction. */
bool bk_time_parse_custom(const char *format, struct bk_bytes text,
    struct bk_written_time *t);
/* Return NULL if the format is usable, and otherwise the reason. */
const char *bk_time_check_custom(const char *format);

/* Return the Unix time in milliseconds, or 0 if the date does not exist or is not
 * after 1970 began. This supplies a missing year or zone. */
int64_t bk_time_resolve(const struct bk_written_time *t,
    struct bk_time_context *c);

static inline bool
bk_time_is_digit(int c)
{
	return (c >= '0' && c <= '9');
}

static inline bool
bk_time_is_letter(int c)
{
	return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

#endif
