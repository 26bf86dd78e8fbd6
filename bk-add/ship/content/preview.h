/* preview.h - shows the times that are found in a file, for -n. */
#ifndef ADD_PREVIEW_H
#define ADD_PREVIEW_H

#include "bk-add/ship/content/content.h"
#include "bk-add/writer/append/time_preview.h"

/* With --line-time, read `file` from `offset` on, and print its preview. */
void time_preview_file(const struct bk_framing_spec *spec, struct content *file,
    int64_t offset);

#endif
