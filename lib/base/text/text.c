/* text.c - decodes hand-written text files and splits them into lines. */
#include "base/text/text.h"

#include <errno.h>
#include <sodium.h>
#include <unistd.h>

#define READ_BYTES 16384
#define BAD_UTF16 "invalid UTF-16; save the file as UTF-8"

static void
refuse(struct bk_text *t, const char *why)
{
	t->why = why;
}

static void
put_byte(struct bk_text *t, uint32_t byte)
{
	if (bk_buf_put_u8(&t->line, (uint8_t)byte) == -1)
		refuse(t, "out of memory");
}

static void
put_character(struct bk_text *t, uint32_t c)
{
	static const uint32_t lead[] = {0, 0xc0, 0xe0, 0xf0};
	int trailing = 0;

	if (t->encoding != BK_UTF8)
		trailing = (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);
	put_byte(t, lead[trailing] | c >> (6 * trailing));
	while (trailing-- > 0)
		put_byte(t, 0x80 | (c >> (6 * trailing) & 0x3f));
	if (c == 0)
		refuse(t, "not text: found a NUL byte; save the file as UTF-8");
	else if (t->max != 0 && bk_buf_len(&t->line) > t->max)
		refuse(t,
		    "the line is too long; check that this is the right file");
}

static uint32_t
code_unit(const struct bk_text *t, const uint8_t *p)
{
	return (t->encoding == BK_UTF16_BE ? bk_be16_get(p) :
					     (uint32_t)(p[1] << 8 | p[0]));
}

/* Consume one input byte, and return whether *c has been set. For UTF-8 input,
 * *c receives each byte. For UTF-16 input, *c receives a character once all of
 * its bytes have been read. */
static bool
decode(struct bk_text *t, uint32_t *c)
{
	uint32_t low;

	*c = *t->input.data++;
	t->input.len--;
	if (++t->offset == 2 && bk_buf_len(&t->line) == 1 &&
	    *bk_buf_head(&t->line) + *c == 0xfe + 0xff) {
		t->encoding = *c == 0xfe ? BK_UTF16_LE : BK_UTF16_BE;
		bk_buf_consume(&t->line, 1);
		return (false);
	}
	if (t->encoding == BK_UTF8)
		return (true);
	t->unit[t->nunit++] = (uint8_t)*c;
	if (t->nunit % 2 != 0)
		return (false);
	*c = code_unit(t, t->unit);
	if (*c >= 0xd800 && *c <= 0xdfff) {
		if (t->nunit == 2)
			return (false);
		low = code_unit(t, t->unit + 2);
		if (*c >= 0xdc00 || low < 0xdc00 || low > 0xdfff)
			refuse(t, BAD_UTF16);
		*c = 0x10000 + ((*c & 0x3ff) << 10) + (low & 0x3ff);
	}
	t->nunit = 0;
	return (t->why == NULL);
}

/* Append input to t->line, and return true once the line is complete. */
static bool
read_line(struct bk_text *t)
{
	uint32_t c;
	bool ends_crlf;

	while (t->why == NULL && t->input.len > 0) {
		if (!t->in_line) {
			bk_buf_consume(&t->line, bk_buf_len(&t->line));
			t->in_line = true;
			t->start = t->offset;
			t->number++;
		}
		if (!decode(t, &c))
			continue;
		ends_crlf = c == '\n' && t->after_cr;
		t->after_cr = c == '\r';
		if (ends_crlf)
			t->start = t->offset;
		else if (c == '\n' || c == '\r')
			return (true);
		else
			put_character(t, c);
	}
	if (!t->more && t->nunit > 0)
		refuse(t, BAD_UTF16);
	return (t->why == NULL && !t->more && t->in_line);
}

char *
bk_text_next(struct bk_text *t)
{
	char *line;

	while (read_line(t)) {
		t->in_line = false;
		put_byte(t, 0);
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
