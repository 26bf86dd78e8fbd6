/*
 * progress_mark.h - makes the marks that a position stores.
 *
 * A reader of the metadata could test guesses against a hash. These marks therefore leave
 * out what --mask hides in this run, and what it may have hidden in an earlier one.
 */
#ifndef ADD_PROGRESS_MARK_H
#define ADD_PROGRESS_MARK_H

#include "bk-add/bk-ship/content/mark.h"
#include "bk-add/writer/position/position.h"

/* In these functions, `s` is a sample of the generation `p`. Its file `c` supplies the rest
 * of the lines that the sample cuts, and may be NULL. `key` is that of mark_hash(). */

/* Return a mark that ends where the sample does. */
struct mark progress_mark(struct progress *p, const struct sample *s,
    struct content *c, const struct bk_encrypt_key *key);
/* Return a mark of the whole sample, which is the first line or its start. */
struct mark progress_mark_head(struct progress *p, const struct sample *s,
    struct content *c, const struct bk_encrypt_key *key);
/* Set p->last to the nearest unmasked bytes before the end of the sample. */
void progress_mark_last(struct progress *p, const struct sample *s,
    struct content *c, const struct bk_encrypt_key *key);
/* Do the same with text from the log. Return false if it has no unmasked bytes. */
bool progress_mark_stored(struct progress *p, const struct sample *s,
    const struct bk_encrypt_key *key);

/* Return whether masks have left nothing but an inode to identify the generation. */
bool progress_is_blind(const struct progress *p);
/* Return whether the hashes prove that the first lines differ. They prove nothing if their keys
 * or masks differ. */
bool progress_heads_differ(const struct progress *a, const struct progress *b);

#endif
