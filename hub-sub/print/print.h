/*
 * print.h - formats messages and --lag results as the output options request.
 */
#ifndef SUB_PRINT_H
#define SUB_PRINT_H

#include "hub-sub/conf/options.h"
#include "hub-sub/subscribe/topic.h"

/* Append a formatted message to out. */
void print_message(const struct options *o, const struct topic *t,
    const struct bk_hub_response *delivery, struct bk_buf *out);
/* Print a topic's number of unacknowledged messages on standard output. */
void print_lag(const struct options *o, const struct topic *t, uint64_t lag);
/* Print the lines that print_lag() has kept to align them on a terminal. */
void print_lag_end(void);
/* Return the number of this delivery attempt, counted from 1. */
int64_t delivery_count(const struct bk_hub_response *delivery);

#endif
