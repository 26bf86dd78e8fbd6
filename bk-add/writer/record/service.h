/*
 * service.h - records that a systemd service has failed before it connected to its cluster,
 * because nobody may see its error message.
 *
 * Rejected options identify no log, so the record (shipper_record.h) belongs to the host
 * and the unit. The unit's next run that reaches the cluster removes it. In a process that
 * is not a service, these functions do nothing.
 */
#ifndef ADD_SERVICE_H
#define ADD_SERVICE_H

#include "config/opt/opt.h"
#include "meta/ledger/tree.h"

/* If the process logs an error and exits before service_unwatch(), record that error.
 * Call this before parsing the options of `p`. */
void service_watch(const struct bk_program *p, int argc, char **argv);
void service_unwatch(void);
/* Return whether service_watch() has found this process to be a service. */
bool service_is_self(void);
/* Remove the record of an earlier failure, blocking. */
enum bk_status service_clear(const struct bk_tree *tree);

#endif
