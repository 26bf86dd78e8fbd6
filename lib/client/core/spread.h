/*
 * spread.h - measures how an ensemble spreads its entries over racks and machines.
 *
 * Each entry goes to one write set, which is a run of consecutive ensemble positions that
 * may wrap around. A write set is confined if all its bookies are in one rack, or on one
 * machine.
 */
#ifndef BK_SPREAD_H
#define BK_SPREAD_H

#include "client/core/client.h"

enum bk_domain { BK_DOMAIN_RACK, BK_DOMAIN_MACHINE, BK_DOMAINS };

/* An ensemble that may have vacant positions. It borrows the bookie ids. */
struct bk_spread {
	struct bk_client *client;
	int size, write_quorum;
	/* A bit for the first position of each write set that has no entries. */
	uint64_t unused;
	struct bk_spread_member {
		const char *id; /* NULL if the position is vacant. */
		/* Members in the same domain have the same label. */
		uint8_t label[BK_DOMAINS];
	} members[BK_ENSEMBLE_MAX];
};

struct bk_spread_cost {
	int confined[BK_DOMAINS]; /* The number of confined write sets. */
	/* The pairs of bookies that share a domain, summed over the write sets. */
	int pairs[BK_DOMAINS];
};

/* Return a bookie's rack, or "" if it is unknown. */
const char *bk_rack_of(const struct bk_client *c, const char *id);
/* Return the number of a bookie's machine, or 0 if it is unknown. */
size_t bk_machine_of(const struct bk_client *c, const char *id);

/* Start with all positions vacant. */
void bk_spread_init(struct bk_spread *s, struct bk_client *c, int size,
    int write_quorum);
/* Start with the ensemble of a fragment. */
void bk_spread_of_fragment(struct bk_spread *s, struct bk_client *c,
    const struct bk_ledger_meta *m, size_t index);
/* Put a bookie at a position. If `id` is NULL or not registered, vacate the position. */
void bk_spread_set(struct bk_spread *s, int position, const char *id);

struct bk_spread_cost bk_spread_measure(const struct bk_spread *s);
/* Return the cost that the ensemble would have with `id` at this position. */
struct bk_spread_cost bk_spread_try(const struct bk_spread *s, int position,
    const char *id);
/* Order two costs like strcmp(). Racks matter more than machines, and for each of them,
 * confined write sets matter more than pairs. */
int bk_spread_compare(struct bk_spread_cost a, struct bk_spread_cost b);
/* Return whether the machines of all members are known, and one of them has all copies of
 * some entries. */
bool bk_spread_is_exposed(const struct bk_spread *s);

/* Put the `n` bookies of `ids` at the lowest positions of the bit mask `positions`, and
 * reorder them there and in `ids` as long as that lowers the cost. */
void bk_spread_arrange(struct bk_spread *s, uint64_t positions,
    const char **ids, size_t n);

#endif
