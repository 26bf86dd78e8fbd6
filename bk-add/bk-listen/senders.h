/* senders.h - the connections of bk-listen, which take turns to supply entries. */
#ifndef ADD_SENDERS_H
#define ADD_SENDERS_H

#include "bk-add/bk-listen/listen_options.h"

struct senders;

/* `wake` is triggered when a sender wants a turn. */
struct senders *senders_new(struct bk_loop *loop, const struct options *o,
    struct bk_wake *wake);
/* Reset the remaining connections, and free `s`. */
void senders_free(struct senders *s);
/* Take over the accepted, non-blocking socket `fd`. */
void senders_add(struct senders *s, int fd);
size_t senders_count(const struct senders *s);

/* Return whether a sender has or wants a turn. */
bool senders_are_ready(const struct senders *s);
/* Get the next entry, which is valid until the next call. `taken` is the number of entries that
 * the writer has taken from all inputs. Return BK_OK, or BK_ENOENTRY at the end of
 * each turn. */
enum bk_status senders_next(struct senders *s, uint64_t taken,
    struct bk_input_item *item);
/* Return the prefix of --with-sender for that entry. */
struct bk_bytes senders_prefix(const struct senders *s);
/* Return the monotonic time since which that entry's sender has waited for its turn. */
int64_t senders_arrival(const struct senders *s);
/* Return whether a connection has ended, and waits for senders_confirm(). */
bool senders_await_confirmation(const struct senders *s);
/* Close the ended connections whose entries are all among the first `stored`. */
void senders_confirm(struct senders *s, uint64_t stored);

/* Begin to end all connections, after the input that they have delivered. */
void senders_stop(struct senders *s);
/* Make senders_next() return all remaining input, one connection after another, without the
 * event loop. It may then block for a short time. */
void senders_drain(struct senders *s);
/* Return whether input has arrived that senders_next() has not returned. */
bool senders_have_input(const struct senders *s);

#endif
