/* preview.c - splits a file into entries without a cluster, and prints them or their
 * times. */
#include "bk-add/bk-ship/content/preview.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/content/holes.h"
#include "bk-add/writer/rules/line_rules.h"
#include "format/split/splitter_parts.h"
#include "format/time/time_zones.h"
#include "loop/core/loop.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

typedef void entry_fn(void *arg, struct bk_splitter *splitter,
    const struct bk_split_entry *cut);

/* Pass the entries from `offset` on to visit(). With `withholds`, an unfinished last line is
 * left out. Return its size, or -1 with errno. */
static ssize_t
split_file(const struct bk_framing_spec *spec, struct content *file,
    int64_t offset, bool withholds, entry_fn *visit, void *arg)
{
	struct bk_framing_spec framing = *spec;
	struct bk_splitter *splitter;
	struct bk_split_entry cut;
	ssize_t n = 1;
	size_t space;
	uint8_t *to;
	int error = 0;

	framing.split = true;
	framing.input_name = file->path;
	splitter = xnonnull(bk_splitter_new(&framing));
	bk_splitter_begin_file(splitter, file->info.mtime / BK_MS);
	if (rules_have_any())
		bk_splitter_await_parts(splitter);
	while (n > 0 && !bk_local_zone_is_missing()) {
		to = xnonnull(bk_splitter_reserve(splitter, &space));
		n = content_read(file, to, space, offset);
		error = errno;
		if (n > 0) {
			size_t len = (size_t)n;
			bool in_hole =
			    content_find_hole(file, to, &len, offset);

			bk_splitter_commit(splitter, len);
			offset += (int64_t)len;
			while (in_hole)
				in_hole = !content_skip_hole(file, &offset);
		} else if (withholds) {
			(void)bk_splitter_flush(splitter);
		} else {
			bk_splitter_eof(splitter);
		}
		while (bk_splitter_next(splitter, &cut) == BK_OK)
			visit(arg, splitter, &cut);
	}
	if (n != -1)
		n = (ssize_t)bk_splitter_rest(splitter).len;
	bk_splitter_free(splitter);
	errno = error;
	return (n);
}

static void
add_time(void *arg, struct bk_splitter *splitter,
    const struct bk_split_entry *cut)
{
	time_preview_add(arg, splitter, cut);
}

void
time_preview_file(const struct bk_framing_spec *spec, struct content *file,
    int64_t offset)
{
	struct time_preview preview = {0};

	if (!spec->line_time)
		return;
	(void)split_file(spec, file, offset, false, add_time, &preview);
	if (!bk_local_zone_is_missing())
		time_preview_print(&preview, file->path);
}

struct printer {
	const struct bk_framing_spec *spec;
	struct rules_input rules;
};

static void
print_entry(void *arg, struct bk_splitter *splitter,
    const struct bk_split_entry *cut)
{
	struct printer *p = arg;

	if (!rules_apply(&p->rules, splitter, cut))
		return;
	if (cut->payload.len > 0)
		(void)fwrite(cut->payload.data, 1, cut->payload.len, stdout);
	if (cut->ended)
		(void)fwrite(p->spec->delim, 1, p->spec->delim_len, stdout);
}

static int
fail(const char *path, int status)
{
	bk_log(BK_LOG_ERROR, "%s: %s", path, content_error(path, errno));
	return (status);
}

static int
print_file(const struct bk_framing_spec *spec, const char *path)
{
	struct printer printer = {.spec = spec};
	struct content *file;
	struct file_info info;
	ssize_t rest;
	int status = 0;

	if (fs_stat(path, FS_FILE, &info) == -1)
		return (fail(path, EX_NOINPUT));
	file = content_new(path, &info);
	if (content_open(file) == -1)
		status = fail(path, EX_NOINPUT);
	else if ((rest = split_file(spec, file, 0, !content_is_compressed(file),
		      print_entry, &printer)) == -1)
		status = fail(path, EX_IOERR);
	else if (rest > 0 && !bk_local_zone_is_missing())
		content_report_withheld(file, BK_LOG_WARNING, rest);
	content_free(file);
	return (status);
}

int
preview_files(const struct bk_framing_spec *spec, char **paths)
{
	int status = 0;

	for (; *paths != NULL; paths++) {
		int result = print_file(spec, *paths);

		status = status != 0 ? status : result;
	}
	if (fflush(stdout) != 0 || ferror(stdout)) {
		bk_log(BK_LOG_ERROR, "standard output: %s", strerror(errno));
		return (EX_IOERR);
	}
	rules_report();
	return (status);
}
