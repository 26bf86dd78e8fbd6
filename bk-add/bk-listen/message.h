/*
 * message.h - applies --line-time, --omit and --mask to a message, in that order.
 *
 * Each input does this before it returns a message. The expressions therefore see no prefix of
 * --with-sender, and an omitted message is confirmed with the entries before it. Saved lines have
 * already passed this step.
 */
#ifndef ADD_MESSAGE_H
#define ADD_MESSAGE_H

#include "bk-add/writer/conf/options.h"
#include "bk-add/writer/rules/line_rules.h"
#include "tool/input.h"

/* Return false if the message is omitted, and otherwise mask it in place. `is_cut` is true if
 * its end is missing or follows in another entry. The log's size counts an omitted message
 * with the `prefix_len` bytes that --with-sender would add. */
bool message_prepare(const struct options *o, struct rules_input *rules,
    struct bk_input_item *item, size_t prefix_len, bool is_cut);

#endif
