/*
 * topic_name.h - checks the topic names that users supply.
 *
 * Files from Windows and from spreadsheets add a byte order mark or a carriage
 * return to a name. Both are invisible, so no new topic may contain them.
 */
#ifndef BK_TOPIC_NAME_H
#define BK_TOPIC_NAME_H

#include "base/buf.h"

/* Remove the byte order marks and carriage returns from both ends of a name.
 * Return NULL if the rest is a valid topic name, and otherwise the reason. */
const char *bk_topic_clean(struct bk_bytes *name);

/*
 * Check a topic or pattern on the command line, and return the name to use. If
 * the command `creates` topics, the argument is cleaned in place. Otherwise it
 * stays unchanged, so that existing topics with such names can be drained and
 * deleted. Both cases warn. An invalid name exits with a usage error.
 */
const char *bk_topic_argument(const char *text, bool creates);

/* Return whether a topic operand has a dot or a slash and names a regular file.
 * A file that is also standard input or output does not count, because the
 * topic is then named after it on purpose. */
bool bk_topic_is_file(const char *name);

/* Return whether a topic name looks like a pattern, such as "a.*" or "a/#". */
bool bk_topic_has_wildcard(struct bk_bytes name);
/* Warn that such a name is taken literally. */
void bk_topic_warn_wildcard(struct bk_bytes name);
/* Warn if the pattern of a long option seems to have another system's syntax. */
void bk_pattern_warn_syntax(const char *option, const char *pattern);

#endif
