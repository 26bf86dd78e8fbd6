/* master_keys.c - tests the comparison of ledgers' master keys. */
#include "bk-bookied/table/keys.h"
#include "t/lib/tap.h"

#define LONGEST 48

static void
test_every_byte_counts(void)
{
	struct keys *keys = keys_new();
	uint8_t key[LONGEST] = {0};
	int matches = 0, wrong = 0;

	for (size_t len = 1; len <= LONGEST; len++) {
		struct bk_bytes bytes = {key, len};
		uint32_t number = keys_ref(keys, bytes);

		matches += keys_match(keys, number, bytes);
		for (size_t i = 0; i < len; i++) {
			key[i] = 1;
			wrong += keys_match(keys, number, bytes);
			key[i] = 0;
		}
		wrong +=
		    keys_match(keys, number, (struct bk_bytes){key, len - 1});
		keys_unref(keys, number);
	}
	is_int(matches, LONGEST, "a key of any length matches itself");
	is_int(wrong, 0,
	    "a key that differs in a byte or its length does not match");
	keys_free(keys);
}

int
main(void)
{
	tap_case("every byte of a master key is compared");
	test_every_byte_counts();
	return (tap_done());
}
