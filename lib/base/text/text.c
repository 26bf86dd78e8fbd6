/* text.c - decodes hand-written text files and splits them into lines. */
#include "base/text/text.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <unistd.h>

#define READ_BYTES 16384
#define CHARACTER_MAX 4 /* bytes in UTF-8 */
#define BAD_UTF16 "invalid UTF-16; save the file as UTF-8"

static void
refuse(struct bk_text *t, const char *why)
{
	t->why = why;
}

static void
append(struct bk_text *t, const char *bytes, size_t len)
{
	if (bk_buf_put(&t->line, bytes, len) == -1)
		refuse(t, "out of memory");
}

static void
put_character(struct bk_text *t, const char *utf8, size_t len)
{
	append(t, utf8, len);
	if (*utf8 == '\0')
		refuse(t, "not text: found a NUL byte; save the file as UTF-8");
	else if (t->max != 0 && bk_buf_len(&t->line) > t->max)
		refuse(t,
		    "the line is too long; check that this is the right file");
}

/* Return whether the byte that was just read completes a UTF-16 byte order mark. */
static bool
ends_utf16_mark(const struct bk_text *t, uint8_t byte)
{
	return (t->offset == 2 && bk_buf_len(&t->line) == 1 &&
	    *bk_buf_head(&t->line) + byte == 0xfe + 0xff);
}

/* Consume one input byte, and return the number of bytes that it adds to `utf8`. UTF-8
 * input is copied. A UTF-16 character is converted once all of its bytes have been read. */
static size_t
decode(struct bk_text *t, char utf8[CHARACTER_MAX])
{
	uint8_t byte = *t->input.data++;
	char *in = (char *)t->partial, *out = utf8;
	size_t space = CHARACTER_MAX;

	t->input.len--;
	t->offset++;
	if (ends_utf16_mark(t, byte)) {
		bk_buf_consume(&t->line, 1);
		t->utf16 =
		    iconv_open("UTF-8", byte == 0xfe ? "UTF-16LE" : "UTF-16BE");
		t->is_utf16 = (intptr_t)t->utf16 != -1;
		if (!t->is_utf16)
			refuse(t,
			    "this system cannot convert UTF-16; save the file as UTF-8");
		return (0);
	}
	if (!t->is_utf16) {
		*utf8 = (char)byte;
		return (1);
	}
	assert(t->npartial < sizeof(t->partial));
	t->partial[t->npartial++] = byte;
	/* EINVAL means that the character is incomplete, and leaves it in t->partial. */
	if (iconv(t->utf16, &in, &t->npartial, &out, &space) == (size_t)-1 &&
	    errno != EINVAL)
		refuse(t, BAD_UTF16);
	return (CHARACTER_MAX - space);
}

/* Append input to t->line, and return true once the line is complete. */
static bool
read_line(struct bk_text *t)
{
	char c[CHARACTER_MAX];
	size_t len;
	bool ends_crlf;

	while (t->why == NULL && t->input.len > 0) {
		if (!t->in_line) {
			bk_buf_consume(&t->line, bk_buf_len(&t->line));
			t->in_line = true;
			t->start = t->offset;
			t->number++;
		}
		if ((len = decode(t, c)) == 0)
			continue;
		ends_crlf = *c == '\n' && t->after_cr;
		t->after_cr = *c == '\r';
		if (ends_crlf)
			t->start = t->offset;
		else if (*c == '\n' || *c == '\r')
			return (true);
		else
			put_character(t, c, len);
	}
	if (!t->more && t->npartial > 0)
		refuse(t, BAD_UTF16);
	return (t->why == NULL && !t->more && t->in_line);
}

char *
bk_text_next(struct bk_text *t)
{
	char *line;

	while (read_line(t)) {
		t->in_line = false;
		append(t, "", 1);
		if (t->why != NULL)
			break;
		line = (char *)bk_buf_head(&t->line);
		if (strncmp(line, BK_BOM, strlen(BK_BOM)) == 0)
			line += strlen(BK_BOM);
		if (t->comments != BK_COMMENTS_NONE) {
			bk_text_uncomment(line, t->comments);
			line = bk_text_trim(line);
		}
		if (line[bk_text_blanks(line)] != '\0')
			return (line);
	}
	return (NULL);
}

char *
bk_text_read(struct bk_text *t, FILE *stream)
{
	char *line;

	do {
		t->more = fread(&t->byte, 1, 1, stream) == 1;
		t->input = (struct bk_bytes){&t->byte, t->more};
		if (ferror(stream))
			return (NULL);
	} while ((line = bk_text_next(t)) == NULL && t->more && t->why == NULL);
	return (line);
}

void
bk_text_fini(struct bk_text *t)
{
	bk_text_unload(&t->line);
	if (t->is_utf16)
		(void)iconv_close(t->utf16);
	t->is_utf16 = false;
}

int
bk_text_load(int fd, size_t max, struct bk_buf *file)
{
	uint8_t chunk[READ_BYTES];
	int error = 0;
	ssize_t n;

	bk_buf_init(file);
	if (fd == -1)
		return (-1);
	while (error == 0 && (n = read(fd, chunk, sizeof(chunk))) != 0) {
		if (n == -1 || bk_buf_put(file, chunk, (size_t)n) == -1)
			error = errno == EINTR ? 0 : errno;
		else if (bk_buf_len(file) > max)
			error = EFBIG;
	}
	sodium_memzero(chunk, sizeof(chunk));
	(void)close(fd);
	if (error == 0)
		return (0);
	bk_text_unload(file);
	errno = error;
	return (-1);
}

void
bk_text_unload(struct bk_buf *file)
{
	if (file->data != NULL)
		sodium_memzero(file->data, file->cap);
	bk_buf_fini(file);
}

static bool
same_bytes(struct bk_bytes a, struct bk_bytes b)
{
	return (a.len == b.len &&
	    (a.len == 0 || sodium_memcmp(a.data, b.data, a.len) == 0));
}

static struct bk_text
secret_reader(struct bk_bytes secret)
{
	/* A password file in big-endian UTF-16 may end with a newline, the
	 * bytes 00 0A. bk_password_read() strips only the 0A, so drop the
	 * leftover 00 here. */
	if (secret.len % 2 == 1 && secret.data[0] == 0xfe &&
	    secret.data[secret.len - 1] == 0)
		secret.len--;
	return ((struct bk_text){.input = secret});
}

bool
bk_text_same_secret(struct bk_bytes a, struct bk_bytes b)
{
	struct bk_text x = secret_reader(a), y = secret_reader(b);
	const char *first, *second;
	bool same;

	if (same_bytes(a, b))
		return (true);
	first = bk_text_next(&x);
	second = bk_text_next(&y);
	same = first != NULL && second != NULL &&
	    same_bytes(bk_text_bytes(first), bk_text_bytes(second)) &&
	    bk_text_next(&x) == NULL && bk_text_next(&y) == NULL &&
	    x.why == NULL && y.why == NULL;
	bk_text_fini(&x);
	bk_text_fini(&y);
	return (same);
}

bool
bk_text_has_marks(struct bk_bytes text)
{
	return (text.len > 0 &&
	    (memchr(text.data, '\r', text.len) != NULL ||
		memmem(text.data, text.len, BK_BOM, strlen(BK_BOM)) != NULL));
}
