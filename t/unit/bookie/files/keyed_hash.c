/*
 * keyed_hash.c - tests that 32-bit systems compute the same hashes, because
 * stored files depend on them.
 */
#include "bk-bookied/io/keyed_hash.h"
#include "t/lib/tap.h"

int
main(void)
{
	/* Two factors, and the XOR of the halves of their 128-bit product. */
	static const uint64_t cases[][3] = {
	    {0x3, 0x5, 0xf},
	    {0xffffffffffffffff, 0xffffffffffffffff, 0xffffffffffffffff},
	    {0xffffffffffffffff, 0x100000001, 0xffffffffffffffff},
	    {0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9, 0xa035e2cc637f5704},
	    {0xffffffff00000001, 0x1ffffffff, 0x300000002},
	};

	tap_case("both forms of the multiplication give the known results");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const uint64_t *c = cases[i];

		ok(fold_multiply(c[0], c[1]) == c[2], "product %zu", i);
		ok(fold_multiply_halves(c[0], c[1]) == c[2],
		    "product %zu from 32-bit halves", i);
	}
	return (tap_done());
}
