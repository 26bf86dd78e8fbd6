/* preview.h - shows the times that are found in a file, for -n, and its entries, for --preview. */
#ifndef ADD_PREVIEW_H
#define ADD_PREVIEW_H

#include "bk-add/bk-ship/content/content.h"
#include "bk-add/writer/append/time_preview.h"

/* With --line-time, read `file` from `offset` on, and print its preview. */
void time_preview_file(const struct bk_framing_spec *spec, struct content *file,
    int64_t offset);
/* Print the files as they would be stored, and the counts of the rules. Return an exit status. */
int preview_files(const struct bk_framing_spec *spec, char **paths);

#endif
