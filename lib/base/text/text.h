/*
 * text.h - the reader for manually edited text: configuration, peers, key and
 * topic files. It is never used for the payload of entries or messages.
 *
 * The input is UTF-8, or UTF-16 with a byte order mark. A line ends with LF,
 * CRLF, CR or the end of the input. Blanks include non-breaking and zero-width
 * spaces. Quotes are single or double, straight or typographic, and have no
 * escapes.
 */
#ifndef BK_TEXT_H
#define BK_TEXT_H

#include "base/buf.h"

#include <iconv.h>
#include <stdio.h>

#define BK_BOM "\xef\xbb\xbf"      /* The byte order mark in UTF-8. */
#define BK_TEXT_FILE_MAX (1 << 20) /* Size limit of a config or key file. */

/* The comment syntax of a file. Quoted text never starts a comment. */
enum bk_comments {
	/* No comments: each line is returned whole, including leading and
	 * trailing blanks. */
	BK_COMMENTS_NONE,
	BK_COMMENTS_ANYWHERE, /* Any "#" starts a comment. */
	/* A comment starts at the word "//", or at any word that begins with
	 * "#" or ";". */
	BK_COMMENTS_CONFIG,
	/* A comment starts at a word that consists only of "#" characters. A
	 * word such as "#tag" does not start a comment. */
	BK_COMMENTS_SPACED,
};

/* The state of a line reader. The caller sets `input`, `more`, `comments` and
 * `max`, and zeroes all other members. */
struct bk_text {
	struct bk_bytes input; /* the bytes that have not been read yet */
	bool more;             /* True if more data will follow `input`. */
	enum bk_comments comments;
	size_t max; /* Maximum line length in bytes; 0 means no limit. */

	unsigned number; /* Number of the current line, starting at 1. */
	size_t start;    /* Offset of the current line in the input. */
	const char *why; /* the reason for a failure, or NULL */

	/* The remaining members are private to text.c. */
	struct bk_buf line;
	uint8_t byte; /* One-byte input buffer for bk_text_read(). */
	size_t offset;
	bool is_utf16;
	iconv_t utf16;      /* the converter, if is_utf16 */
	uint8_t partial[4]; /* an incomplete UTF-16 character */
	size_t npartial;
	bool in_line, after_cr;
};

/* Return the next non-blank line, without its comment and outer blanks. The
 * caller may modify the line, which is valid until the next call. Returns NULL
 * when the input is used up, or on failure, which sets t->why. The caller can
 * stop the reader by setting t->why itself. */
char *bk_text_next(struct bk_text *t);
/* Like bk_text_next(), but reads the input from a stream. Afterwards, t->more
 * is false if the returned line was ended by the end of the stream instead of a
 * line ending. */
char *bk_text_read(struct bk_text *t, FILE *stream);
/* Wipe and free the line buffer, and close the converter. */
void bk_text_fini(struct bk_text *t);

/* Read all of fd into the uninitialized buffer `file`, and close fd. Returns 0,
 * or -1 with errno and nothing to free. errno is EFBIG if the file exceeds
 * `max` bytes. If fd is -1, as after a failed open(), the call fails and leaves
 * errno unchanged. */
int bk_text_load(int fd, size_t max, struct bk_buf *file);
/* Wipe and free a buffer that bk_text_load() filled. */
void bk_text_unload(struct bk_buf *file);

/* Return whether two secrets, such as passwords, are the same. If both are a
 * single line of text, differences in encoding (UTF-8 or UTF-16) and line
 * ending are ignored. */
bool bk_text_same_secret(struct bk_bytes a, struct bk_bytes b);

/* Return whether `text` contains a byte order mark or a carriage return. */
bool bk_text_has_marks(struct bk_bytes text);

/* The following functions split a line in place (text_field.c). */

/* Return the length in bytes of the leading blanks in `text`. */
size_t bk_text_blanks(const char *text);
/* Removes the blanks and line endings at both ends. */
char *bk_text_trim(char *text);
/* Truncate the line where its comment starts, if it has one. */
void bk_text_uncomment(char *line, enum bk_comments comments);
/* Remove the surrounding blanks and one pair of quotes. If the text starts with
 * a quote but does not end with a matching one, return NULL and set *why. */
char *bk_text_unquote(char *text, const char **why);
/* Return the next word of *rest, NUL-terminated in place. A word is either a
 * quoted string, or text up to a blank or a character in `separators`. *rest is
 * advanced past the word, any blanks and at most one separator. *found is set
 * to that separator, or to 0. Returns NULL if a quote is not closed. */
char *bk_text_word(char **rest, const char *separators, char *found);
/* Split "name value", "name = value" or "name: value". Return the name and set
 * *value, which is NULL if the line has only a name. On a syntax error, return
 * NULL with a message in *why. */
char *bk_text_setting(char *line, char **value, const char **why);
/* Return whether two names are equal, ignoring letter case, "-" and "_". */
bool bk_text_same_name(const char *a, const char *b);

#endif
