/* time_preview.h - shows what --line-time finds in one input, for -n. */
#ifndef ADD_TIME_PREVIEW_H
#define ADD_TIME_PREVIEW_H

#include "format/split/line_dater.h"

/* Zero the struct to initialize it. */
struct time_preview {
	struct bk_time_finder finder;
	int64_t first_ms, last_ms;
	bool has_envelopes;
};

/* Note an entry that `splitter` has just returned. */
void time_preview_add(struct time_preview *p,
    const struct bk_splitter *splitter, const struct bk_split_entry *cut);
/* Print the format and the first and last time. `file` may be NULL. */
void time_preview_print(const struct time_preview *p, const char *file);

#endif
