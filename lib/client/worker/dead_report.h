/* dead_report.h - logs the move of a dead letter, with the commands that undo it. */
#ifndef BK_DEAD_REPORT_H
#define BK_DEAD_REPORT_H

#include "client/worker/dead_letter.h"

/* Log that a job is stored in the dead-letter topic. `id` is its id there, or 0. */
void bk_dead_report_move(const struct bk_dead_move *move,
    const struct bk_dead_job *j, uint64_t id);
/* Warn once that the topic lacks the subscription from which --requeue takes letters. */
void bk_dead_report_no_keeper(struct bk_dead_letters *d);

#endif
