/* find_from.c - reads the texts to search for from files. */
#include "bk-read/conf/find_from.h"

#include "base/file/access_error.h"
#include "base/log/log.h"
#include "base/text/text.h"
#include "base/xalloc.h"
#include "connect/runtime.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <sysexits.h>

/* The limits of all files together. */
#define LINES_MAX 10'000'000
#define MIB_MAX 256
/* No entry is longer than this. */
#define LINE_MIB_MAX 5
#define READ_SIZE 65536

static struct bk_opt_list lines;
static char *texts; /* The lines, each followed by a NUL. */
static size_t texts_size, texts_capacity, bytes_read;

/* Any character beyond ASCII counts as a letter. */
static bool
has_letter_or_digit(const char *line)
{
	for (const uint8_t *p = (const uint8_t *)line; *p != '\0'; p++)
		if (*p >= 0x80 || isalnum(*p))
			return (true);
	return (false);
}

static void
add_line(const char *path, unsigned number, const char *line, bool *has_warned)
{
	size_t size = strlen(line) + 1;

	XARRAY_RESERVE(texts, texts_capacity, texts_size + size);
	memcpy(texts + texts_size, line, size);
	texts_size += size;
	lines.n++;
	if (*has_warned || has_letter_or_digit(line))
		return;
	*has_warned = true;
	bk_log(BK_LOG_WARNING,
	    "option --find-from: %s:%u: the line '%s' has no letter or digit, so it may select many unrelated entries",
	    path, number, line);
}

[[noreturn]] static void
refuse_list(const char *path)
{
	bk_log(BK_LOG_ERROR,
	    "option --find-from: %s: the list exceeds %d lines or %d MiB; search for its parts separately",
	    path, LINES_MAX, MIB_MAX);
	exit(EX_DATAERR);
}

static void
read_file(const char *path)
{
	FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
	struct bk_text text = {.more = true,
	    .comments = BK_COMMENTS_NONE,
	    .max = (size_t)LINE_MIB_MAX << 20};
	uint8_t block[READ_SIZE];
	bool has_warned = false;
	char *line;

	while (file != NULL && text.more && text.why == NULL) {
		size_t len = fread(block, 1, sizeof(block), file);

		text.input = (struct bk_bytes){block, len};
		text.more = len == sizeof(block);
		if (ferror(file))
			break;
		if ((bytes_read += text.input.len) > (size_t)MIB_MAX << 20)
			refuse_list(path);
		while ((line = bk_text_next(&text)) != NULL)
			add_line(path, text.number, bk_text_trim(line),
			    &has_warned);
		if (lines.n > LINES_MAX)
			refuse_list(path);
	}
	if (file == NULL || ferror(file)) {
		bk_log(BK_LOG_ERROR, "option --find-from: %s: %s", path,
		    bk_access_error(path, errno));
		exit(EX_NOINPUT);
	}
	if (text.why != NULL) {
		bk_log(BK_LOG_ERROR, "option --find-from: %s:%u: %s", path,
		    text.number, text.why);
		exit(EX_DATAERR);
	}
	bk_text_fini(&text);
	if (file != stdin)
		(void)fclose(file);
}

struct bk_opt_list
find_from_read(struct bk_opt_list paths)
{
	for (size_t i = 0; i < paths.n; i++)
		read_file(paths.values[i]);
	if (paths.n > 0 && lines.n == 0)
		bk_log(BK_LOG_WARNING,
		    "option --find-from: %s has no text to search for",
		    paths.values[0]);
	lines.values = xcalloc(lines.n + 1, sizeof(*lines.values));
	for (size_t i = 0, at = 0; i < lines.n; i++) {
		lines.values[i] = texts + at;
		at += strlen(lines.values[i]) + 1;
	}
	return (lines);
}
