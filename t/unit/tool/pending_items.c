/* pending_items.c - tests the copies of unacknowledged payloads. */
#include "tool/pending_items.h"
#include "t/lib/tap.h"

#include <stdlib.h>
#include <sys/param.h>

#define STEPS 4000
#define RUN_MAX 8

static uint8_t text[300 * 1024];

/* Return the payload of the nth item: mostly a short one, but sometimes an empty
 * one or one that is larger than a block. */
static struct bk_bytes
payload_of(uint64_t n)
{
	size_t len = n % 97 == 0 ? 70000 + n % 200000 : n * n % 301;

	return ((struct bk_bytes){text + n % 1000, len});
}

static int
push_run(struct bk_pending_items *p, size_t n)
{
	const struct bk_input_item item = {
	    .cut.payload = payload_of(bk_pending_pushed(p))};
	struct bk_bytes more[RUN_MAX];

	if (bk_pending_push(p, &item, 0, 0) != 0)
		return (-1);
	for (size_t i = 0; i < n; i++)
		more[i] = payload_of(bk_pending_pushed(p) + i);
	return (n > 0 ? bk_pending_extend(p, more, n) : 0);
}

/* Pop up to `n` items, and return how many had a wrong payload. */
static int
pop_checked(struct bk_pending_items *p, uint64_t n)
{
	uint64_t first = bk_pending_popped(p);
	uint64_t end = MIN(first + n, bk_pending_pushed(p));
	int wrong = 0;

	for (uint64_t i = first; i < end; i++)
		wrong += !bk_bytes_equal(payload_of(i),
		    bk_pending_payload_of(p, bk_pending_at(p, i)));
	(void)bk_pending_pop(p, (size_t)(end - first));
	return (wrong);
}

int
main(void)
{
	struct bk_pending_items *p = bk_pending_new(true);
	unsigned seed = 1;
	int wrong = 0;

	tap_case("payloads stay intact while the queue grows and drains");
	for (size_t i = 0; i < sizeof(text); i++)
		text[i] = (uint8_t)rand_r(&seed);
	for (int i = 0; i < STEPS; i++) {
		wrong += push_run(p, (size_t)rand_r(&seed) % RUN_MAX) != 0;
		if (rand_r(&seed) % 20 == 0)
			wrong += pop_checked(p, (uint64_t)rand_r(&seed) % 200);
	}
	wrong += pop_checked(p, bk_pending_pushed(p));
	is_int(wrong, 0, "every item has its own payload");
	ok(p->oldest == NULL, "the empty queue holds no copies");
	bk_pending_free(p);
	return (tap_done());
}
