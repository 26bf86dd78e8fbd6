/* history_format.c - encodes and decodes the history node and the file HISTORY. */
#include "bk-bookied/cluster/history/history_format.h"

#include "base/log/log.h"
#include "bk-bookied/io/filenames.h"
#include "config/opt/opt.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FILE_SIZE (5 * HISTORY_NUMBER_SIZE)
/* The times follow this many bytes. If those end with a newline, they are in the format
 * without times, and any times after them are outdated. */
#define TIMES_OFFSET 60

void
history_node_encode(const struct history_node *n, char text[HISTORY_TEXT_SIZE])
{
	char *end = text + HISTORY_TEXT_SIZE;

	text += snprintf(text, HISTORY_TEXT_SIZE,
	    "%" PRId64 " %" PRId64 " %" PRId64, n->sequence, n->created_ms,
	    n->highest);
	for (size_t i = 0; i < n->suspects.n; i++)
		text += snprintf(text, (size_t)(end - text),
		    " %" PRId64 " %" PRId64, n->suspects.ranges[i].low,
		    n->suspects.ranges[i].high);
}

/* Parse one number at *text, and advance *text past the number and its
 * separator. Return false if there is no valid number. */
static bool
take_number(char **text, int64_t *value)
{
	const char *word = strsep(text, " \n");

	return (word != NULL && bk_parse_int(word, -1, INT64_MAX, value) == 0);
}

static bool
take_range(char **text, struct range *r)
{
	return (take_number(text, &r->low) && take_number(text, &r->high));
}

bool
history_node_decode(struct bk_bytes data, struct history_node *n)
{
	char copy[HISTORY_TEXT_SIZE], *text = copy;
	struct range r;

	if (data.len == 0 || data.len >= sizeof(copy))
		return (false);
	*(char *)mempcpy(copy, data.data, data.len) = '\0';
	if (!take_number(&text, &n->sequence) ||
	    !take_number(&text, &n->created_ms) ||
	    !take_number(&text, &n->highest))
		return (false);
	while (text != NULL) {
		if (!take_range(&text, &r))
			return (false);
		suspects_add(&n->suspects, r);
	}
	return (n->sequence > 0 && n->sequence < INT64_MAX / 2);
}

void
history_file_read(int dir, struct history_file *f)
{
	char copy[FILE_SIZE] = "", *text = copy;
	int fd = openat(dir, FILENAME_HISTORY, O_RDONLY | O_CLOEXEC);
	struct history_file found = {0};
	bool has_times;

	if (fd == -1)
		return;
	has_times = pread(fd, copy, sizeof(copy) - 1, 0) > TIMES_OFFSET &&
	    copy[TIMES_OFFSET - 1] == ' ';
	(void)close(fd);
	if (!take_number(&text, &found.sequence) ||
	    !take_range(&text, &found.newer) || found.sequence < 0 ||
	    found.sequence >= INT64_MAX / 2)
		return;
	if (has_times && take_number(&text, &found.instance_ms))
		(void)take_number(&text, &found.latest_ms);
	*f = found;
}

void
history_file_write(int dir, const struct history_file *f)
{
	char text[FILE_SIZE];
	int fd =
	    openat(dir, FILENAME_HISTORY, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	(void)snprintf(text, sizeof(text),
	    "%019" PRId64 " %019" PRId64 " %019" PRId64 " %019" PRId64
	    " %019" PRId64 "\n",
	    f->sequence, f->newer.low, f->newer.high, f->instance_ms,
	    f->latest_ms);
	if (fd == -1)
		return;
	if (pwrite(fd, text, strlen(text), 0) == -1)
		bk_log(BK_LOG_DEBUG, FILENAME_HISTORY ": %s", strerror(errno));
	(void)close(fd);
}
