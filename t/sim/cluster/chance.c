/* chance.c - see chance.h. */
#include "t/sim/cluster/chance.h"
#include "bk-bookied/io/hash.h"

#include <err.h>
#include <sodium.h>

static struct sim *dice;

static const char *
name(void)
{
	return ("seed");
}

/* Without a simulation: what is drawn once for all of them. */
static uint64_t
draw(uint64_t bound)
{
	return (dice != NULL ? sim_random(dice, bound) : 0);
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
		errx(1, "libsodium");
	/* The key of hashes is drawn with the first one. */
	(void)hash_bytes("", 0);
}

void
chance_of(struct sim *s)
{
	static bool begun;

	if (!begun)
		begin();
	begun = true;
	dice = s;
}
