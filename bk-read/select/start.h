/* start.h - finds the first entry to read. */
#ifndef READ_START_H
#define READ_START_H

#include "bk-read/select/selection.h"

/* Sets up *p for the options, and lists the ledgers up to the position of --before. */
enum bk_status list_ledgers(struct selection *s, struct bk_log_ranges *p);
/* Finds the ledger that has the position of --from. */
enum bk_status find_position(struct selection *s,
    struct bk_named_log_ledger *ledger);
/* Sets *b to the ledger and entry at which reading starts, and sets
 * p->last_size. If the cursor `at` holds a position, reading resumes there.
 * Otherwise it starts `last` entries before the end of the log (-n N). If
 * `last` is -1, it starts at the first entry that --from, --range and --since allow. */
enum bk_status find_start(struct selection *s, struct bk_log_ranges *p,
    const struct cursor *at, int64_t last, struct start *b);
/* Sets *at to the starting position that the options select. This is for a
 * log or ledger that has no saved position yet. */
enum bk_status find_first_position(struct selection *s, struct bk_log_ranges *p,
    struct cursor *at);
/* Returns the number of entries to read from the starting point `b`, or 0 if it
 * is unknown. */
int64_t count_remaining(struct selection *s, const struct bk_log_ranges *p,
    const struct start *b);

#endif
