/* report.h - the gate's report on its own ZooKeeper, which needs no quorum or session. */
#ifndef GATE_REPORT_H
#define GATE_REPORT_H

#include "loop/core/loop.h"
#include "meta/gate/gate_wire.h"

struct gate_report;

/* Receives a REPORT, in which only `servers` remains to be set. */
typedef void gate_report_cb(void *arg, struct bk_gate_frame *report);

/* Answer `probe` for the store with the URI `cluster`. The first server in a zk:// URI is
 * the gate's own. The event loop calls `done`, and the report has freed itself by then.
 * Return NULL when out of memory. */
struct gate_report *gate_report_new(struct bk_loop *loop, const char *cluster,
    const struct bk_gate_frame *probe, gate_report_cb *done, void *arg);
/* Cancel and free a report that has not finished. Accepts NULL. */
void gate_report_cancel(struct gate_report *r);

#endif
