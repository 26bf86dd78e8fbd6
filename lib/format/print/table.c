/* table.c - aligns tab-separated cells on a terminal. */
#include "format/print/table.h"

#include "base/text/printable.h"

#include <locale.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>
#include <wchar.h>

#define COLUMNS_MAX 32 /* Further columns share one width. */

size_t
bk_screen_fit(struct bk_bytes *text, size_t columns)
{
	static thread_local locale_t utf8;
	locale_t previous;
	size_t width = 0;

	/* If the locale is missing, uselocale() changes nothing. */
	if (utf8 == (locale_t)0)
		utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	previous = uselocale(utf8);
	for (size_t i = 0; i < text->len; i++) {
		mbstate_t state = {0};
		wchar_t c = L'?';
		size_t n;

		if ((text->data[i] & 0xc0) == 0x80)
			continue;
		(void)mbrtowc(&c, (const char *)text->data + i, text->len - i,
		    &state);
		n = wcwidth(c) >= 0 ? (size_t)wcwidth(c) : 1;
		if (n > columns - width)
			text->len = i;
		else
			width += n;
	}
	(void)uselocale(previous);
	return (width);
}

/* Widen `widths` to fit each cell but the last of its line. If `prints` is true, also
 * print the cells. */
static void
lay_out(struct bk_bytes lines, size_t widths[COLUMNS_MAX], bool prints)
{
	struct bk_buf cell = {0};
	size_t column = 0, start = 0;

	for (size_t i = 0; i < lines.len; i++) {
		bool is_last = lines.data[i] == '\n';
		struct bk_bytes text;
		size_t width;

		if (!is_last && lines.data[i] != '\t')
			continue;
		(void)bk_put_printable(&cell,
		    (struct bk_bytes){lines.data + start, i - start});
		text = bk_buf_content(&cell);
		width = is_last ? 0 : bk_screen_fit(&text, SIZE_MAX);
		widths[column] = MAX(widths[column], width);
		if (prints && bk_buf_len(&cell) > 0)
			(void)fwrite(bk_buf_head(&cell), 1, bk_buf_len(&cell),
			    stdout);
		if (prints && is_last)
			(void)putchar('\n');
		else if (prints)
			(void)printf("%*s",
			    (int)(widths[column] - width + BK_TABLE_GAP), "");
		bk_buf_consume(&cell, bk_buf_len(&cell));
		column = is_last ? 0 : MIN(column + 1, COLUMNS_MAX - 1);
		start = i + 1;
	}
	bk_buf_fini(&cell);
}

static void
print_aligned(struct bk_bytes lines)
{
	size_t widths[COLUMNS_MAX] = {0};

	lay_out(lines, widths, false);
	lay_out(lines, widths, true);
}

void
bk_table_print(struct bk_buf *lines)
{
	if (bk_buf_len(lines) == 0)
		return;
	if (isatty(STDOUT_FILENO))
		print_aligned(bk_buf_content(lines));
	else
		(void)fwrite(bk_buf_head(lines), 1, bk_buf_len(lines), stdout);
	bk_buf_consume(lines, bk_buf_len(lines));
}

void
bk_table_put(struct bk_buf *lines, const char *text, char end)
{
	(void)bk_put_printable(lines, bk_text_bytes(text));
	(void)bk_buf_put(lines, &end, 1);
}
