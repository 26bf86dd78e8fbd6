/* dead_report.h - logs the move of a dead letter, with the command that undoes it. */
#ifndef BK_DEAD_REPORT_H
#define BK_DEAD_REPORT_H

#include "client/worker/dead_letter.h"

/* Log that a job is stored in the dead-letter topic. `id` is its id there, or 0. */
void bk_dead_report_move(const struct bk_dead_move *move,
    const struct bk_dead_job *j, uint64_t id);

#endif
