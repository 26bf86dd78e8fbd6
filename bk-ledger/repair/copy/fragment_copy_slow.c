/*
 * fragment_copy_slow.c - finds a target bookie that is much slower than the sources of a
 * copy, and continues without it if the caller agrees.
 */
#include "bk-ledger/repair/copy/fragment_copy_impl.h"

#include "bk-ledger/repair/check/delays.h"

/* A write also needs a sync, so it may take longer than a read. */
#define WRITE_TIME (2 * DELAYS_WAIT_MIN)
/* What a replacement has received is wasted if it is dropped. It therefore gets
 * 1/CATCH_UP_DIVISOR of the copy's duration to catch up. */
#define CATCH_UP_DIVISOR 4

static struct bk_peer *
fastest_source(const struct fragment_copy *p, const struct bk_peer *target)
{
	char *const *members =
	    p->config.checked->meta
		.fragments[p->config.fragment->fragment_index]
		.bookies;
	struct bk_peer *fastest = NULL;

	for (int i = 0; i < p->quorum->ensemble_size; i++) {
		struct bk_peer *peer = p->env->ops->peer(p->env, members[i]);

		if (peer != NULL && peer != target)
			fastest = delays_faster(p->env, fastest, peer);
	}
	return (fastest);
}

/* Report the wait for the target at this position, and return whether to drop it. */
static bool
is_too_slow(struct fragment_copy *p, int position, int64_t now)
{
	struct copy_target *t = &p->targets[position];
	const char *id = p->config.targets[position];
	int64_t oldest = copy_oldest_write(p, position);
	struct bk_peer *source;

	if (now - oldest <= WRITE_TIME ||
	    (source = fastest_source(p, t->peer)) == NULL ||
	    !delays_note_wait(p->config.delays, id, BK_UPLOAD,
		oldest + WRITE_TIME, source)) {
		t->kept_up_at = now;
		return (false);
	}
	return (delays_is_slow(p->config.delays, id, BK_UPLOAD) &&
	    (!t->replacement ||
		now - t->kept_up_at >= (now - p->began) / CATCH_UP_DIVISOR));
}

static void
try_to_drop(struct fragment_copy *p, int position)
{
	if (p->config.may_drop == NULL ||
	    !p->config.may_drop(p->config.arg, position))
		return;
	copy_drop_target(p, position);
	p->result->dropped |= UINT64_C(1) << position;
}

void
copy_drop_known_slow(struct fragment_copy *p)
{
	p->began = bk_now(p->env);
	for (uint64_t m = p->target_mask; m != 0; m &= m - 1) {
		int position = __builtin_ctzll(m);

		p->targets[position].kept_up_at = p->began;
		if (delays_is_slow(p->config.delays,
			p->config.targets[position], BK_UPLOAD))
			try_to_drop(p, position);
	}
}

void
copy_drop_slow(struct fragment_copy *p)
{
	int64_t now = bk_now(p->env);

	if (p->config.delays == NULL)
		return;
	for (uint64_t m = p->target_mask; m != 0; m &= m - 1)
		if (is_too_slow(p, __builtin_ctzll(m), now))
			try_to_drop(p, __builtin_ctzll(m));
}
