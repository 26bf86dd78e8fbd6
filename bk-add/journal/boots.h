/*
 * boots.h - decides which boots of the journal to read, and in which order.
 *
 * journalctl compares entries of different boots by the wall clock if it must, and
 * --follow limits it to one boot. bk-add therefore reads one boot at a time, and the
 * position lists the finished ones. Every other boot is read, whatever its times.
 *
 * The boots of several machines overlap, so such a journal is read as one stream.
 */
#ifndef ADD_JOURNAL_BOOTS_H
#define ADD_JOURNAL_BOOTS_H

#include "bk-add/journal/journalctl.h"
#include "bk-add/journal/stamp.h"

struct boots {
	/* The boots that the journal has. The first `unread` of them are those to
	 * read, in order. Only `boot` is known of a stamp unless it had to be sorted. */
	struct stamp *all;
	size_t n, unread;
	bool one_stream; /* True if the boots are not read one at a time. */
	bool has_several_machines;
};

/* The two functions below block, and return BK_ESYS if journalctl has failed. */

/* Complete a position that was found in the log. For the first run, apply the operands
 * that select a start. If the finished boots are not recorded, infer them. */
enum bk_status boots_locate(struct journalctl *c,
    struct bk_journal_position *p);
/* Replace *b by the boots that follow the position. */
enum bk_status boots_plan(struct boots *b, struct journalctl *c,
    const struct bk_journal_position *p);
bool boots_is_finished(const struct bk_journal_position *p, const char *id);
/* Record in `p` that the first `n` boots of the plan are finished. Return whether that
 * has changed `p`. */
bool boots_finish(const struct boots *b, size_t n,
    struct bk_journal_position *p);
void boots_fini(struct boots *b);

#endif
