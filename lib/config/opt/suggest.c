/* suggest.c - guesses which option, setting or command a user meant. */
#include "config/opt/suggest.h"

#include <bsd/string.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define NAME_BYTES 32
#define SUGGESTIONS_MAX 4
/* A name of this length may have two typing errors, a shorter name only one. */
#define LONG_NAME 7

/* Words that users know from other tools, and our names for the same thing. */
static const struct {
	const char *name, *words;
} synonyms[] = {
    {"bookies", " nodes servers "},
    {"check", " fsck scrub verify "},
    {"context", " after-context before-context "},
    {"count", " head limit max-count "},
    {"create", " add mk new "},
    {"delete", " del drop remove rm "},
    {"du", " df size usage "},
    {"export", " save "},
    {"follow", " tail "},
    {"format", " output "},
    {"list", " ls "},
    {"number", " last lines tail "},
    {"omit", " exclude invert invert-match "},
    {"replicate", " repair "},
    {"seal", " decrypt encrypt "},
    {"show", " describe get info stat "},
    {"status", " health "},
    {"truncate", " expire prune trim "},
};

static bool
is_synonym(const char *typed, const char *name)
{
	char word[NAME_BYTES + 2];

	(void)snprintf(word, sizeof(word), " %s ", typed);
	for (size_t i = 0; i < sizeof(synonyms) / sizeof(*synonyms); i++)
		if (strcmp(synonyms[i].name, name) == 0)
			return (strstr(synonyms[i].words, word) != NULL);
	return (false);
}

/* Count the insertions, deletions, replacements and swaps of adjacent letters
 * that turn a into b. Both must be shorter than NAME_BYTES. */
static size_t
distance(const char *a, const char *b)
{
	size_t d[NAME_BYTES][NAME_BYTES], na = strlen(a), nb = strlen(b);

	for (size_t i = 0; i <= na; i++)
		for (size_t j = 0; j <= nb; j++) {
			if (i == 0 || j == 0) {
				d[i][j] = i + j;
				continue;
			}
			d[i][j] = MIN(MIN(d[i - 1][j], d[i][j - 1]) + 1,
			    d[i - 1][j - 1] + (a[i - 1] != b[j - 1]));
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] &&
			    a[i - 2] == b[j - 1])
				d[i][j] = MIN(d[i][j], d[i - 2][j - 2] + 1);
		}
	return (d[na][nb]);
}

/* Rate how well `name` explains `typed`. 0 is best. */
static size_t
rank(const char *typed, const char *name)
{
	/* The option --complete is for shells, not for users. */
	if (*typed == '\0' || strlen(typed) >= NAME_BYTES ||
	    strlen(name) >= NAME_BYTES || strcmp(name, "complete") == 0)
		return (NAME_BYTES);
	if (is_synonym(typed, name))
		return (0);
	if (strncmp(name, typed, strlen(typed)) == 0)
		return (1);
	return (1 + distance(typed, name));
}

const char *
bk_suggest(const char *typed, const char *prefix, const char *const *names,
    size_t size)
{
	static thread_local char text[256];
	const char *best[SUGGESTIONS_MAX];
	size_t least = strlen(typed) >= LONG_NAME ? 3 : 2, n = 0;

	for (; *names != NULL;
	     names = (const void *)((const char *)names + size)) {
		size_t r = rank(typed, *names);

		if (r < least) {
			least = r;
			n = 0;
		}
		if (r == least && n < SUGGESTIONS_MAX)
			best[n++] = *names;
	}
	/* Users look for the retention of named logs in many places. */
	if (n == 0 && strncmp(typed, "keep-", 5) == 0)
		return ("; set the retention of a named log with 'bk-ledger "
			"set', and of a topic with 'hub-pub --keep'");
	text[0] = '\0';
	for (size_t i = 0; i < n; i++) {
		const char *joint = i + 1 < n ? ", " : " or ";

		(void)strlcat(text, i == 0 ? "; did you mean " : joint,
		    sizeof(text));
		(void)strlcat(text, prefix, sizeof(text));
		(void)strlcat(text, best[i], sizeof(text));
	}
	(void)strlcat(text, n > 0 ? "?" : "", sizeof(text));
	return (text);
}
