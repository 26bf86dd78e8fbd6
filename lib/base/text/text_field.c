/* text_field.c - splits a line of text at blanks, quotes and comments. */
#include "base/text/text.h"

#include <ctype.h>

#define BAD_QUOTES "unbalanced quotes; put one pair around the whole value"

/* Characters that count as blanks. The list includes Ctrl-Z, which marks the
 * end of a DOS file. It also includes the byte order mark, which can appear in
 * the middle of the text if files were concatenated. */
static const char *const blanks[] = {" ", "\t", "\r", "\n", "\f", "\x1a",
    "\u00a0", "\u2002", "\u2003", "\u2007", "\u2009", "\u200b", "\u202f",
    "\u3000", "\ufeff", NULL};
static const char *const double_quotes[] = {"\"", "\u201c", "\u201d", "\u201e",
    NULL};
static const char *const single_quotes[] = {"'", "\u2018", "\u2019", "\u201a",
    NULL};

/* If `text` starts with one of the strings in `set`, return the length of that
 * string. Otherwise return 0. */
static size_t
match(const char *text, const char *const *set)
{
	/* Most text is in this range, in which no blank or quote starts. */
	if (*text > '\'' && *text <= '~')
		return (0);
	for (; *set != NULL; set++)
		if (*text == **set && strncmp(text, *set, strlen(*set)) == 0)
			return (strlen(*set));
	return (0);
}

static size_t
quote_length(const char *text)
{
	return (match(text, double_quotes) + match(text, single_quotes));
}

/* `text` starts with an opening quote. Return a pointer to the matching closing
 * quote, or NULL if there is none. */
static char *
closing_quote(char *text)
{
	const char *const *set =
	    match(text, double_quotes) > 0 ? double_quotes : single_quotes;

	for (text += quote_length(text); *text != '\0'; text++)
		if (match(text, set) > 0)
			return (text);
	return (NULL);
}

size_t
bk_text_blanks(const char *text)
{
	size_t len = 0, n;

	while ((n = match(text + len, blanks)) > 0)
		len += n;
	return (len);
}

char *
bk_text_trim(char *text)
{
	char *end;

	text += bk_text_blanks(text);
	end = text;
	for (char *at = text; *at != '\0'; at += bk_text_blanks(at))
		end = ++at;
	*end = '\0';
	return (text);
}

static bool
ends_word(const char *at)
{
	return (*at == '\0' || match(at, blanks) > 0);
}

static bool
is_comment(const char *word, enum bk_comments comments)
{
	if (comments == BK_COMMENTS_SPACED)
		return (*word == '#' && ends_word(word + strspn(word, "#")));
	return (comments == BK_COMMENTS_CONFIG &&
	    (*word == '#' || *word == ';' ||
		(strncmp(word, "//", 2) == 0 && ends_word(word + 2))));
}

void
bk_text_uncomment(char *line, enum bk_comments comments)
{
	char *at = line, *word = line, *close;

	while (*at != '\0' && !(at == word && is_comment(at, comments)) &&
	    !(comments == BK_COMMENTS_ANYWHERE && *at == '#')) {
		if (ends_word(at))
			word = at += bk_text_blanks(at);
		else if ((at == word || at[-1] == '=' || at[-1] == ':') &&
		    quote_length(at) > 0 && (close = closing_quote(at)) != NULL)
			word = at = close + quote_length(close);
		else
			at++;
	}
	*at = '\0';
}

char *
bk_text_unquote(char *text, const char **why)
{
	char *close;

	text = bk_text_trim(text);
	if (quote_length(text) == 0)
		return (text);
	close = closing_quote(text);
	if (close == NULL || close[quote_length(close)] != '\0') {
		*why = BAD_QUOTES;
		return (NULL);
	}
	*close = '\0';
	return (text + quote_length(text));
}

char *
bk_text_word(char **rest, const char *separators, char *found)
{
	char *word = *rest + bk_text_blanks(*rest), *end = word, *next;

	if (quote_length(word) > 0) {
		if ((end = closing_quote(word)) == NULL)
			return (NULL);
		word += quote_length(word);
	} else {
		while (!ends_word(end) && strchr(separators, *end) == NULL)
			end++;
	}
	next = end + quote_length(end);
	next += bk_text_blanks(next);
	*found = '\0';
	/* Consume the separator after the word, if there is one. A colon that
	 * follows a blank and starts the next word, as in "listen :3181",
	 * belongs to that word and is not a separator. */
	if (*next != '\0' && strchr(separators, *next) != NULL &&
	    !(*next == ':' && next > end &&
		(isalnum((unsigned char)next[1]) || next[1] == ':')))
		*found = *next++;
	*rest = next + bk_text_blanks(next);
	*end = '\0';
	return (word);
}

char *
bk_text_setting(char *line, char **value, const char **why)
{
	char separator, *name = bk_text_word(&line, "=:", &separator);

	*value = NULL;
	if (name == NULL)
		*why = BAD_QUOTES;
	else if (*name == '\0' || *line == '=' ||
	    (separator == '=' && *line == '>'))
		*why = "expected NAME VALUE or NAME = VALUE";
	else if (((unsigned char)*line & 0xc0) == 0x80)
		/* The first byte of the value is not valid UTF-8. The file was
		 * probably saved in a Windows code page, where that byte is a
		 * typographic quote or a non-breaking space. */
		*why = "the value is not UTF-8; save the file as UTF-8";
	else if ((separator == '\0' && *line == '\0') ||
	    (*value = bk_text_unquote(line, why)) != NULL)
		return (name);
	return (NULL);
}

bool
bk_text_same_name(const char *a, const char *b)
{
	for (;; a++, b++) {
		a += strspn(a, "-_");
		b += strspn(b, "-_");
		if (tolower((unsigned char)*a) != tolower((unsigned char)*b))
			return (false);
		if (*a == '\0')
			return (true);
	}
}
