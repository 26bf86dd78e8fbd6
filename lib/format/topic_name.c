/* topic_name.c - checks the topic names that users supply. */
#include "format/topic_name.h"

#include "base/log/log.h"
#include "base/text/text.h"
#include "config/opt/opt.h"
#include "format/format_impl.h"
#include "wire/hedwig/hedwig.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void
trim_marks(struct bk_bytes *name)
{
	size_t before;

	do {
		before = name->len;
		bk_skip_prefix(name, BK_BOM);
		bk_skip_prefix(name, "\r");
		bk_skip_suffix(name, BK_BOM);
		bk_skip_suffix(name, "\r");
	} while (name->len < before);
}

const char *
bk_topic_clean(struct bk_bytes *name)
{
	bool has_marks = bk_text_has_marks(*name);

	if (has_marks)
		trim_marks(name);
	if (name->len == 0 || name->len > BK_TOPIC_MAX)
		return ("the topic name must be 1 to 1000 bytes long");
	if (has_marks && bk_text_has_marks(*name))
		return ("the topic name contains a carriage return or a byte "
			"order mark");
	if (name->len >= 2 &&
	    (bk_be16_get(name->data) == 0xfffe ||
		bk_be16_get(name->data) == 0xfeff))
		return ("the topic name is UTF-16 text; convert it to UTF-8");
	return (NULL);
}

const char *
bk_topic_argument(const char *text, bool creates)
{
	struct bk_bytes name = bk_text_bytes(text);
	const char *why;

	if (name.len == 0 || name.len > BK_TOPIC_MAX)
		bk_usage("a topic name must be 1 to %d bytes long",
		    BK_TOPIC_MAX);
	if (!creates) {
		if (bk_text_has_marks(name))
			bk_log(BK_LOG_WARNING,
			    "%s: the name is used with its carriage return or "
			    "byte order mark",
			    text);
		return (text);
	}
	if ((why = bk_topic_clean(&name)) != NULL)
		bk_usage("%s: %s", text, why);
	if (name.len == strlen(text))
		return (text);
	((char *)(uintptr_t)name.data)[name.len] = '\0';
	bk_log(BK_LOG_WARNING,
	    "%s: removed a carriage return or byte order mark from the name; "
	    "'hub-sub --attach' reads an existing topic that has one",
	    (const char *)name.data);
	return ((const char *)name.data);
}

bool
bk_topic_is_file(const char *name)
{
	struct stat file, st;

	if (strpbrk(name, "./") == NULL || stat(name, &file) == -1 ||
	    !S_ISREG(file.st_mode))
		return (false);
	for (int fd = STDIN_FILENO; fd <= STDOUT_FILENO; fd++)
		if (fstat(fd, &st) == 0 && st.st_dev == file.st_dev &&
		    st.st_ino == file.st_ino)
			return (false);
	return (true);
}

/* Shell patterns that recognize the wildcards of NATS, MQTT and AMQP. */
static const char *const broker_syntax[] = {"[>#+]", "*[./][>#+]", "[#+][./]*",
    "*[./][#+][./]*", NULL};
/* Shell patterns that recognize regular expressions and lists in braces. */
static const char *const regex_syntax[] = {"^*", "*$", ".[*]*", "*[].]+*",
    "*|*", "*\\\\[.dw]*", "*{*,*}*", NULL};

static bool
has_syntax(const char *text, const char *const *syntax)
{
	while (*syntax != NULL && fnmatch(*syntax, text, 0) != 0)
		syntax++;
	return (*syntax != NULL);
}

bool
bk_topic_has_wildcard(struct bk_bytes name)
{
	char text[BK_TOPIC_MAX + 1];

	(void)snprintf(text, sizeof(text), "%.*s", (int)name.len,
	    (const char *)name.data);
	return (strchr(text, '*') != NULL || has_syntax(text, broker_syntax));
}

void
bk_topic_warn_wildcard(struct bk_bytes name)
{
	bk_log(BK_LOG_WARNING,
	    "%.*s: this is one topic, not a wildcard; in hub-sub, use --match "
	    "with a shell pattern, such as 'orders.*'",
	    (int)name.len, (const char *)name.data);
}

void
bk_pattern_warn_syntax(const char *option, const char *pattern)
{
	if (has_syntax(pattern, broker_syntax) ||
	    has_syntax(pattern, regex_syntax))
		bk_log(BK_LOG_WARNING,
		    "option --%s: '%s' is taken as a shell pattern, whose "
		    "only wildcards are *, ? and [...]; write * for any text, "
		    "as in 'orders.*'",
		    option, pattern);
}
