/* files.c - embeds the files of the folder page. */
#include "bk-read/bk-web/files.h"

static const struct file {
	const char *name;
	const uint8_t *text; /* This ends with a NUL. */
} files[] = {
/* The Makefile writes an element for each file. */
#include "web_files.h"
    {},
};

static const struct {
	const char *suffix, *type;
} types[] = {
    {".css", "text/css; charset=utf-8"},
    {".html", "text/html; charset=utf-8"},
    {".js", "text/javascript; charset=utf-8"},
    {".svg", "image/svg+xml"},
};

const char *
files_find(const char *name, struct bk_bytes *content)
{
	const struct file *f = files;

	if (*name == '\0')
		name = "index.html";
	while (f->name != nullptr && strcmp(f->name, name) != 0)
		f++;
	if (f->name == nullptr)
		return (nullptr);
	*content = bk_text_bytes((const char *)f->text);
	for (size_t i = 0; i < sizeof(types) / sizeof(*types); i++)
		if (strcmp(strrchr(name, '.'), types[i].suffix) == 0)
			return (types[i].type);
	return (nullptr);
}
