/* lines.c - split the text of a metadata node into lines, keys and values. */
#include "meta/codec/lines.h"

#include <string.h>

bool
bk_line_take(struct bk_bytes *text, char *line, size_t size)
{
	const uint8_t *end = NULL;
	size_t len;

	if (text->len > 0)
		end = memchr(text->data, '\n', text->len);
	if (end == NULL || (size_t)(end - text->data) >= size)
		return (false);
	len = (size_t)(end - text->data);
	memcpy(line, text->data, len);
	line[len] = '\0';
	text->data += len + 1;
	text->len -= len + 1;
	return (strlen(line) == len);
}

enum bk_status
bk_lines_open(struct bk_bytes *text, const char *kind)
{
	char line[64];
	size_t len = strlen(kind);

	if (!bk_line_take(text, line, sizeof(line)) ||
	    strncmp(line, kind, len) != 0 || line[len] != ' ')
		return (BK_EBADMETA);
	return (
	    strcmp(line + len + 1, BK_LINES_VERSION) == 0 ? BK_OK : BK_ENEWER);
}

char *
bk_line_value(struct bk_bytes *text, char *line, size_t size)
{
	char *value;

	if (!bk_line_take(text, line, size) ||
	    (value = strchr(line, ' ')) == NULL)
		return (NULL);
	*value++ = '\0';
	return (value);
}
