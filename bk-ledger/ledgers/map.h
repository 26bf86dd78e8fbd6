/*
 * map.h - draws, in 80 columns, which bookie stores which entries of a ledger
 * or named log, and which replicas are missing.
 */
#ifndef LEDGER_MAP_H
#define LEDGER_MAP_H

#include "bk-ledger/common/command/operand.h"

#include "connect/runtime.h"

/* Query the bookies and print the map. Report errors and return an exit
 * status. */
int map_show(struct bk_runtime *s, const struct bk_operand *t);

#endif
