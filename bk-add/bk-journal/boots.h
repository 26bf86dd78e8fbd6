/*
 * boots.h - decides which boots of the journal to read, and in which order.
 *
 * journalctl compares entries of different boots by the wall clock if it must. The shipper
 * therefore reads one boot at a time, and the position lists the finished ones. Every
 * other boot is read, whatever its times.
 */
#ifndef ADD_JOURNAL_BOOTS_H
#define ADD_JOURNAL_BOOTS_H

#include "bk-add/bk-journal/read/outline.h"

struct boots {
	/* The last entries of the boots, which belong to the outline. The first `unread`
	 * boots are those to read, in order. */
	struct stamp *all;
	size_t n, unread;
};

/* Set the position to the start that the operands select. This blocks, and returns
 * BK_ESYS if journalctl has failed. */
enum bk_status boots_find_start(struct journalctl *c,
    struct bk_journal_position *p);
/* Find the first or the last entry with a FIELD=value match, or else zero *entry. This
 * blocks too. */
enum bk_status boots_find_entry(struct journalctl *c, const char *match,
    bool last, struct stamp *entry);
/* Add the boots to an opaque outline. Only those that must be sorted get more than
 * their id. This blocks too. */
enum bk_status boots_query(struct outline *o, struct journalctl *c,
    const struct bk_journal_position *p);
/* Discard the list of finished boots of a position from the log, if it is unusable. */
void boots_validate(struct bk_journal_position *p,
    const struct journal_operands *operands);
/* Make the list pass boots_validate() while the position is in the boot `id`. */
void boots_mark(struct bk_journal_position *p,
    const struct journal_operands *operands, const char *id);
/* If the position does not list the finished boots, infer them. */
void boots_infer(struct outline *o, const struct journal_operands *operands,
    struct bk_journal_position *p);
/* Sort the boots of the outline, starting with those that follow the position. */
struct boots boots_plan(struct outline *o, const struct bk_journal_position *p);

bool boots_is_finished(const struct bk_journal_position *p, const char *id);
/* Record in `p` that the first `n` boots of the plan are finished. */
void boots_finish(const struct boots *b, size_t n,
    struct bk_journal_position *p);
/* Record in `p` that the boot of `cursor` is finished, if the journal has lost it. */
void boots_finish_absent(const struct boots *b, const char *cursor,
    struct bk_journal_position *p);
void boots_reopen(struct bk_journal_position *p, const char *id);

#endif
