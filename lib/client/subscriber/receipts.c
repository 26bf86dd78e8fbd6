/* receipts.c - maps receipts to topics and message ids. */
#include "client/subscriber/receipts.h"

#include <sodium.h>
#include <sys/param.h>

/* Consecutive messages of one topic, which have the receipts `first` to `last`. */
struct run {
	struct bk_sub_topic *topic; /* NULL if they are forgotten. */
	uint64_t first, last;
	uint64_t offset; /* A receipt minus its id. */
};

static size_t
count(const struct bk_receipts *r)
{
	return (bk_buf_len(&r->runs) / sizeof(struct run));
}

static struct run *
run_at(const struct bk_receipts *r, size_t index)
{
	return ((struct run *)(void *)bk_buf_head(&r->runs) + index);
}

uint64_t
bk_receipts_base(void)
{
	return (UINT64_C(1) << 62 | (uint64_t)randombytes_random() << 29);
}

void
bk_receipts_fini(struct bk_receipts *r)
{
	bk_buf_fini(&r->runs);
}

uint64_t
bk_receipts_add(struct bk_receipts *r, struct bk_sub_topic *t, uint64_t id)
{
	struct run *newest = count(r) > 0 ? run_at(r, count(r) - 1) : NULL;
	uint64_t receipt = r->base + r->used + 1;
	const struct run next = {t, receipt, receipt, receipt - id};

	if (newest != NULL && newest->topic == t)
		receipt = newest->last = id + newest->offset;
	else if (bk_buf_put(&r->runs, &next, sizeof(next)) == -1)
		return (0);
	r->used = receipt - r->base;
	return (receipt);
}

void
bk_receipts_take(struct bk_receipts *r, uint64_t receipt,
    void (*visit)(struct bk_sub_topic *t, uint64_t id))
{
	while (count(r) > 0 && run_at(r, 0)->first <= receipt) {
		struct run *oldest = run_at(r, 0);

		if (oldest->topic != NULL)
			visit(oldest->topic,
			    MIN(receipt, oldest->last) - oldest->offset);
		if (receipt < oldest->last)
			oldest->first = receipt + 1;
		else
			bk_buf_consume(&r->runs, sizeof(*oldest));
	}
}

void
bk_receipts_forget(struct bk_receipts *r, const struct bk_sub_topic *t,
    uint64_t from)
{
	for (size_t i = 0; i < count(r); i++) {
		struct run *run = run_at(r, i);

		if (run->topic == t && run->first >= from)
			run->topic = NULL;
		else if (run->topic == t)
			run->last = MIN(run->last, from - 1);
	}
}
