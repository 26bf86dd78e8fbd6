/*
 * cut_streams.h - finds the journal entries that are parts of one line.
 *
 * journald and the container runtimes cut a long line into several entries. Often only the
 * entry before a cut has a mark, so the rules must know how each stream's last entry ended.
 */
#ifndef ADD_JOURNAL_CUT_STREAMS_H
#define ADD_JOURNAL_CUT_STREAMS_H

#include "bk-add/bk-journal/read/journalctl.h"
#include "bk-add/writer/rules/journal_rules.h"

/* The streams whose last entry ended inside a line. It starts as zeros. */
struct cut_streams {
	struct stream_name *all;
	size_t n;
};

/* Return the cuts of the entry that comes next. */
struct cuts cut_streams_find(const struct cut_streams *s,
    struct bk_bytes entry);
/* Like cut_streams_find(), and then move past the entry. */
struct cuts cut_streams_pass(struct cut_streams *s, struct bk_bytes entry);
/* Search the journal for the streams that are cut at the position `cursor`. Unless
 * `mixes_boots` is true, the caller must then pass the entries that have the position's time.
 * This blocks, and returns BK_ESYS if journalctl has failed. */
enum bk_status cut_streams_recall(struct cut_streams *s, struct journalctl *c,
    const char *cursor, bool mixes_boots);
void cut_streams_fini(struct cut_streams *s);

#endif
