/* follow_preview.c - shows the times of the lines that are not stored, for -n. */
#include "bk-add/ship/follow_impl.h"

#include "bk-add/append/time_preview.h"

void
follow_preview_file(const struct options *o, struct content *file,
    int64_t offset)
{
	struct bk_framing_spec framing = o->feed.input.framing;
	struct time_preview preview = {0};
	struct bk_splitter *splitter;
	struct bk_split_entry cut;
	ssize_t n = 1;
	size_t space;
	uint8_t *to;

	framing.split = true;
	if (!framing.line_time ||
	    (splitter = bk_splitter_new(&framing)) == NULL)
		return;
	bk_splitter_begin_file(splitter, file->info.mtime / BK_MS);
	while (n > 0 && (to = bk_splitter_reserve(splitter, &space)) != NULL) {
		if ((n = content_read(file, to, space, offset)) > 0) {
			size_t len = (size_t)n;
			bool in_hole =
			    content_find_hole(file, to, &len, offset);

			bk_splitter_commit(splitter, len);
			offset += (int64_t)len;
			while (in_hole)
				in_hole = !content_skip_hole(file, &offset);
		} else {
			bk_splitter_eof(splitter);
		}
		while (bk_splitter_next(splitter, &cut) == BK_OK)
			time_preview_add(&preview, splitter, &cut);
	}
	bk_splitter_free(splitter);
	time_preview_print(&preview, file->path);
}
