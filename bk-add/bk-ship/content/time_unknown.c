/* time_unknown.c - searches lines for times of day that the time finder does not read. */
#include "bk-add/bk-ship/content/time_unknown.h"

#include "base/text/prefix.h"
#include "format/time/time_finder.h"

#include <ctype.h>
#include <string.h>

/* Times of day without a date are timestamps if at least one line in this many has one. */
#define LINES_PER_TIME_MAX 4
/* A line with a known time may be followed by this many that quote other times. */
#define QUOTES_MAX 10

enum evidence { NO_TIME, TIME_IN_TEXT, TIMESTAMP };

/* Return the length of the text at the offset `at` that fits `pattern`, or 0. In a pattern, 9
 * is a digit, 5 a digit up to 5, 2 a digit up to 2, and / a separator of dates. */
static size_t
match(struct bk_bytes line, size_t at, const char *pattern)
{
	size_t len = strlen(pattern);

	if (len > line.len - at)
		return (0);
	for (size_t i = 0; i < len; i++) {
		int c = line.data[at + i], wanted = (uint8_t)pattern[i];
		bool fits = c == wanted;

		if (bk_time_is_digit(wanted))
			fits = c >= '0' && c <= wanted;
		else if (wanted == '/')
			fits = c == '/' || c == '-' || c == '.';
		if (!fits)
			return (0);
	}
	return (len);
}

/* Return whether a time ends at `at`. Further groups would make it an address or a version,
 * unless they are milliseconds. */
static bool
ends_time(struct bk_bytes line, size_t at)
{
	bool has_group = match(line, at, ":") != 0 && line.len - at >= 3 &&
	    isxdigit(line.data[at + 1]) && isxdigit(line.data[at + 2]);

	return (match(line, at, "9") == 0 &&
	    (!(has_group || match(line, at, ":9") != 0) ||
		match(line, at, ":999") != 0));
}

static enum evidence
examine_at(struct bk_bytes line, size_t at)
{
	/* Only a time with colons and seconds is recognizable without a date. */
	static const char patterns[][16] = {"29:59:59", "9:59:59", "/99 29:59",
	    "/99 9:59", "/9999 29:59", "/9999 9:59", "/99 0:59:59",
	    "/9999 0:59:59", "/99-29.59.59", "/99-99 29.59.59",
	    "/9999 29.59.59", "/9999:29:59:59", "/99:29:59:59", "999999 295959",
	    "99999999 295959", "99999999-295959"};
	int before = at > 0 ? line.data[at - 1] : '[';
	bool leads_line = at <= 1 && before == '[';
	bool follows_number = at >= 2 && bk_time_is_digit(line.data[at - 2]);
	bool is_inside_number = bk_time_is_digit(before) || before == ':';

	/* Without a date, an hour of a single 0 is that of a duration. */
	if (match(line, at, "0:") != 0)
		return (NO_TIME);
	for (size_t i = 0; i < sizeof(patterns) / sizeof(*patterns); i++) {
		bool continues_date = *patterns[i] == '/';
		bool may_start = continues_date ? bk_time_is_digit(before) :
						  !is_inside_number;
		size_t len;

		if (!may_start)
			continue;
		if ((len = match(line, at, patterns[i])) == 0 ||
		    !ends_time(line, at + len))
			continue;
		/* Two plain numbers are a date and a time only at the start of a line. */
		if (!continues_date && strchr(patterns[i], ':') == NULL)
			return (leads_line ? TIME_IN_TEXT : NO_TIME);
		return (continues_date || leads_line || follows_number ?
			TIMESTAMP :
			TIME_IN_TEXT);
	}
	return (NO_TIME);
}

static enum evidence
examine(struct bk_bytes line)
{
	struct bk_time_finder alone = {.is_implied = true,
	    .context.is_quiet = true};
	enum evidence found = NO_TIME;

	for (size_t at = 0; at < line.len && found == NO_TIME; at++)
		if (line.data[at] >= '-' && line.data[at] <= '9')
			found = examine_at(line, at);
	/* A known format in a place that is not read belongs to a message. */
	if (found != NO_TIME)
		(void)bk_time_finder_get_alone(&alone, line);
	return (alone.place.syntax == BK_SYNTAX_NONE ? found : NO_TIME);
}

/* Log4j2 indents its JSON by default, and no time is read from an indented line. */
static bool
has_log4j_key(struct bk_bytes line)
{
	return (bk_contains(line, "\"epochSecond\"") ||
	    bk_contains(line, "\"timeMillis\""));
}

/* Move the first line of *rest to *line. Return false if there is none. */
static bool
take_line(struct bk_bytes *rest, struct bk_bytes delim, struct bk_bytes *line)
{
	const uint8_t *end =
	    memmem(rest->data, rest->len, delim.data, delim.len);

	if (end == NULL)
		return (false);
	*line = (struct bk_bytes){rest->data, (size_t)(end - rest->data)};
	*rest = (struct bk_bytes){end + delim.len,
	    rest->len - line->len - delim.len};
	return (true);
}

bool
time_has_unknown_format(struct bk_bytes text, struct bk_bytes delim)
{
	struct bk_time_finder f = {.is_implied = true,
	    .context.is_quiet = true};
	size_t known = 0, lines[TIMESTAMP + 1] = {0}, unknown;
	struct bk_bytes rest = text, line;
	int64_t ms;

	while (take_line(&rest, delim, &line))
		bk_time_finder_vote(&f, line);
	bk_time_finder_choose(&f);
	for (rest = text; take_line(&rest, delim, &line);) {
		if (bk_time_finder_read(&f, line, &ms))
			known++;
		else if (!bk_time_is_continuation(line))
			lines[examine(line)]++;
		else if (has_log4j_key(line))
			lines[TIMESTAMP]++;
	}
	unknown = lines[TIME_IN_TEXT] + lines[TIMESTAMP];
	return (unknown > known * QUOTES_MAX &&
	    (lines[TIMESTAMP] > 0 || unknown * LINES_PER_TIME_MAX >= f.voters));
}
