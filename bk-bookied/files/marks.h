/*
 * marks.h - the file RECOMPRESSED, which lists the entry logs that need no
 * recompression; see bk-disk(5).
 *
 * A mark is only a hint. A missing one repeats work and a wrong one skips work,
 * so the file has no checksum. Only one thread at a time may use the marks.
 */
#ifndef BOOKIE_MARKS_H
#define BOOKIE_MARKS_H

#include "base/buf.h"
#include "bk-bookied/files/logs.h"

struct marks {
	const char *dir;
	struct bk_buf records; /* In the file's encoding, and sorted. */
};

/* Read the marks in `dir`, which must outlive them. An unreadable file has no marks. */
void marks_init(struct marks *m, const char *dir);
void marks_fini(struct marks *m);

/* Return whether the entry log with this number and size is marked. */
bool marks_contain(const struct marks *m, uint32_t log, uint64_t bytes);
/* Mark an entry log, forget the marks of logs that are not in `logs`, and write the
 * file. A failure is only logged. */
void marks_add(struct marks *m, struct logs *logs, uint32_t log,
    uint64_t bytes);

#endif
