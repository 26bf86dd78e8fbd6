/* find_from.c - reads the texts to search for from files. */
#include "bk-read/conf/find_from.h"

#include "base/array.h"
#include "base/file/access_error.h"
#include "base/log/log.h"
#include "base/text/text.h"
#include "connect/runtime.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <sysexits.h>

static struct bk_opt_list lines;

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
read_file(const char *path)
{
	FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
	struct bk_text text = {.comments = BK_COMMENTS_NONE};
	const char *line;
	bool has_warned = false;

	while (file != NULL && (line = bk_text_read(&text, file)) != NULL) {
		if (BK_ARRAY_GROW(lines.values, lines.n) != 0 ||
		    (lines.values[lines.n++] = strdup(line)) == NULL)
			exit(bk_runtime_fail(BK_ENOMEM, "%s", path));
		if (has_warned || has_letter_or_digit(line))
			continue;
		has_warned = true;
		bk_log(BK_LOG_WARNING,
		    "option --find-from: %s:%u: the line '%s' has no letter or digit, so it may select many unrelated entries",
		    path, text.number, line);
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
	return (lines);
}
