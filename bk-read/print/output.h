/* output.h - formats entries and writes them to standard output. */
#ifndef READ_OUTPUT_H
#define READ_OUTPUT_H

#include "bk-read/conf/options.h"
#include "env/fiber.h"
#include "loop/core/loop.h"

struct output;

/* Returns an output that can only render entries. */
struct output *output_new(const struct options *o);
void output_free(struct output *out); /* Accepts NULL. */
/* failed() is called when a write fails or the reader closes the pipe (EPIPE);
 * output_error() gives the reason. */
struct output *output_open(struct bk_loop *loop, const struct options *o,
    void (*drained)(void *arg), void (*failed)(void *arg), void *arg);
/* Queues an entry for standard output. Returns false if the caller must pause
 * until the drained() callback reports free space in the buffer. With
 * `separates`, a line "--" precedes the entry, unless the output is within a line. */
bool output_put(struct output *out, const struct bk_read_entry *e,
    int64_t ledger_id, const char *name, int64_t lac, bool separates);
/* Appends to `b` what -o would print for an entry, or nothing without -o. Unless the rows
 * of --tally are JSON, the text is escaped for a row, and lacks its final newline. Returns
 * 1, or 0 if --journal hides the entry. */
int output_render(struct output *out, const struct bk_read_entry *e,
    int64_t ledger_id, const char *name, int64_t lac, struct bk_buf *b);
/* Warns if entries that output_render() has seen have a key of -o beyond a flaw in JSON. */
void output_warn_unread(const struct output *out, const struct options *o);
/* Returns the number of those entries. */
int64_t output_nunread(const struct output *out);
/* Returns the parser for the keys of -o and --stats, or NULL if there are none. */
struct fields *output_fields(const struct output *out);
/* Returns their values in the entry that output_render() has just seen. */
const struct bk_bytes *output_values(const struct output *out);
/* With --stats, returns its key's value in the entry that output_render() has just seen.
 * Sets *is_unread if the value is absent because the key lies beyond a flaw in JSON. */
struct bk_bytes output_stats_value(const struct output *out, bool *is_unread);
/* Queues bytes, and blocks while the buffer is full. Returns false after an error. */
bool output_write(struct output *out, struct bk_env *env,
    struct bk_bytes bytes);
bool output_full(const struct output *out);
/* Returns whether all output is written, and its last line is complete. */
bool output_is_at_rest(const struct output *out);
/* Returns the longest time for which the buffer was full since the last call. */
int64_t output_take_stall(struct output *out);
/* Writes as much as possible without blocking. Returns whether output remains. */
bool output_flush(struct output *out);
/* Byte counts for standard output. output_queued() counts all formatted bytes,
 * and output_written() those written to the descriptor. output_consumed() is a
 * lower bound of the bytes that the consumer has read from a pipe or socket. */
int64_t output_queued(const struct output *out);
int64_t output_written(const struct output *out);
int64_t output_consumed(const struct output *out);
/* If possible, takes the unread output back from a pipe, and queues it again. */
void output_recall(struct output *out);
/* Discards the queued output beyond byte `offset`. Then blocks until the
 * consumer has read the remaining output or the deadline passes. */
void output_end_at(struct output *out, int64_t offset, int64_t deadline);
/* Syncs the output if it is a file. Returns 0, or -1 after an error, which
 * output_error() then returns. */
int output_sync(struct output *out);
int output_error(const struct output *out); /* An errno value, or 0. */
/* Writes the remaining output and frees out. Returns 0 or an errno value. */
int output_close(struct output *out);

#endif
