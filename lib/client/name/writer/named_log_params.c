/* named_log_params.c - merges a writer's parameters with a log's settings. */
#include "client/name/writer/named_log_params.h"

#include <string.h>
#include <sys/param.h>

/* Bounds on the ledger size (bytes) and age (ms) that trigger an automatic
 * rollover. share_of() may exceed the upper bounds for a log that limits its
 * number of ledgers. */
#define ROLL_BYTES_MIN ((int64_t)64 << 10)
#define ROLL_BYTES_MAX ((int64_t)1 << 30)
#define ROLL_MS_MIN 1000
#define ROLL_MS_MAX 3600000
/* Automatic rollover aims at this many ledgers per retention limit. For
 * example, a log that keeps 1 GB rolls over every 100 MB. */
#define LEDGERS_PER_LIMIT 10
/* Retention cannot delete a log's last ledger, so roll over before that ledger
 * can fill a disk: at 1/LEDGERS_PER_DISK of the free space, or at
 * SPACE_BYTES_MIN if that is larger. */
#define LEDGERS_PER_DISK 32
#define SPACE_BYTES_MIN ((int64_t)1 << 20)

struct bk_ledger_params
bk_named_log_ledger_params(const struct bk_named_log_params *p,
    const struct bk_chain *c, const struct bk_client *client)
{
	struct bk_ledger_params l = p->ledger;

	if (l.ensemble_size == 0) {
		l.ensemble_size = c->ensemble_size;
		l.write_quorum = c->write_quorum;
		l.ack_quorum = c->ack_quorum;
		l.allow_degraded = true;
	}
	if (l.ensemble_size == 0) {
		l.ensemble_size = client->ensemble_size;
		l.write_quorum = client->write_quorum;
		l.ack_quorum = client->ack_quorum;
		l.allow_degraded = client->allow_degraded;
	}
	if (c->ensemble_size != 0 && !c->allow_degraded)
		l.allow_degraded = false;
	return (l);
}

static int64_t
to_ns(int64_t ms)
{
	return (MIN(ms, INT64_MAX / BK_MS) * BK_MS);
}

struct bk_roll_limit
bk_named_log_user_limit(const struct bk_named_log_params *p,
    const struct bk_chain *c)
{
	return ((struct bk_roll_limit){
	    .bytes = p->roll_bytes > 0 ? p->roll_bytes : c->roll_bytes,
	    .age = p->roll_age > 0 ? p->roll_age : to_ns(c->roll_age_ms),
	});
}

/*
 * Return the size or age at which to start a new ledger automatically, or 0 for
 * never. `keep` is the log's retention limit in the same unit, or 0 if it has
 * none. The result is normally keep / LEDGERS_PER_LIMIT.
 *
 * If the log also limits its number of ledgers to `keep_count`, the ledgers
 * must be large enough for keep_count - 1 of them to hold `keep`. Older
 * programs count every ledger against `keep_count`, and would delete data too
 * early if the ledgers were smaller. With 1 GB and 5 ledgers to keep, for
 * example, the result is 250 MB, so that the 4 closed ledgers hold 1 GB.
 */
static int64_t
share_of(int64_t keep, int64_t keep_count, int64_t min, int64_t max)
{
	int64_t ledgers;

	if (keep == 0)
		return (keep_count > 0 ? 0 : max);
	if (keep_count == 0)
		return (MIN(MAX(keep / LEDGERS_PER_LIMIT, min), max));
	ledgers = MIN(MAX(keep_count - 1, 1), LEDGERS_PER_LIMIT);
	return (MAX((keep - 1) / ledgers + 1, min));
}

struct bk_roll_limit
bk_named_log_automatic_limit(const struct bk_named_log_params *p,
    const struct bk_chain *c, int64_t free_space)
{
	struct bk_roll_limit user = bk_named_log_user_limit(p, c), l = {0, 0};
	int64_t space = MAX(free_space / LEDGERS_PER_DISK, SPACE_BYTES_MIN);

	if (p->stream)
		return (l);
	if (c->roll_requested && c->keep_count == 0)
		l.bytes = 1;
	else if (user.bytes == 0)
		l.bytes = share_of(c->keep_bytes, c->keep_count, ROLL_BYTES_MIN,
		    MIN(space, ROLL_BYTES_MAX));
	/* A ledger must not stay open beyond the age limit. */
	if (user.age == 0 ||
	    (c->keep_age_ms > 0 && user.age > to_ns(c->keep_age_ms)))
		l.age = to_ns(share_of(c->keep_age_ms, c->keep_count,
		    ROLL_MS_MIN, ROLL_MS_MAX));
	return (l);
}

struct bk_chain
bk_named_log_params_chain(const struct bk_named_log_params *p)
{
	struct bk_chain c;

	memset(&c, 0, sizeof(c));
	c.state = BK_CHAIN_WRITING;
	c.ensemble_size = p->ledger.ensemble_size;
	c.write_quorum = p->ledger.write_quorum;
	c.ack_quorum = p->ledger.ack_quorum;
	c.allow_degraded = p->ledger.allow_degraded;
	c.roll_bytes = p->roll_bytes;
	c.roll_age_ms = p->roll_age / BK_MS;
	c.keep_bytes = p->keep_bytes;
	c.keep_age_ms = p->keep_age_ms;
	return (c);
}
