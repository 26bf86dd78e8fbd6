/*
 * seeded_sodium.c - a libsodium random source that uses the simulation's seed.
 */
#include "t/sim/cluster/seeded_sodium.h"
#include "bk-bookied/io/hash.h"

#include <err.h>
#include <sodium.h>

static struct sim *rng;

static const char *
name(void)
{
	return ("seed");
}

/* Return a random number below bound from the simulation's generator. Before
 * the first simulation, return 0, so that values that are drawn once per
 * program do not depend on a seed. */
static uint64_t
draw(uint64_t bound)
{
	return (rng != NULL ? sim_random(rng, bound) : 0);
}

static uint32_t
number(void)
{
	return ((uint32_t)draw(UINT64_C(1) << 32));
}

static void
bytes(void *const out, const size_t len)
{
	uint8_t *byte = out;
	size_t i;

	for (i = 0; i < len; i++)
		byte[i] = (uint8_t)draw(256);
}

static void
begin(void)
{
	static randombytes_implementation from_seed = {
	    .implementation_name = name,
	    .random = number,
	    .buf = bytes,
	};

	if (randombytes_set_implementation(&from_seed) == -1 ||
	    sodium_init() == -1)
		errx(1, "cannot initialize libsodium");
	/* The first call of hash_bytes() generates a random hash key. Make that
	 * call now, so that it uses no simulation's random numbers. */
	(void)hash_bytes("", 0);
}

void
sodium_use_sim(struct sim *s)
{
	static bool begun;

	if (!begun)
		begin();
	begun = true;
	rng = s;
}
