/* rack_map.c - tests of the decoder of Pulsar's rack map. */
#include "meta/bookie/rack_map.h"
#include "t/lib/tap.h"

#include <string.h>

static struct bk_rack_map *
decode(const char *text)
{
	return (bk_rack_map_decode(
	    (struct bk_bytes){(const uint8_t *)text, strlen(text)}));
}

static void
test_lookup(void)
{
	struct bk_endpoint at = {.host = "h1", .port = 3181};
	struct bk_rack_map *map = decode(
	    "{\"a\": {\"id\": {\"rack\": \"/r0\"}, \"h2:1\": {\"rack\": \"/\"},"
	    "\"h1:3181\": {\"rack\": \"/r1\"}, \"h3:1\": {\"rack\": null}},"
	    "\"b\": {\"h1:3182\": {\"rack\": \"r2\"}}}");

	tap_case("a bookie is found by id, then by address, then by host");
	if (!ok(map != NULL, "the map is decoded"))
		return;
	is_str(bk_rack_map_find(map, "id", &at), "/r0", "by id");
	is_str(bk_rack_map_find(map, "other", &at), "/r1", "by address");
	at.port = 9;
	is_str(bk_rack_map_find(map, "other", &at), "r2", "by host");
	ok(bk_rack_map_find(map, "other", NULL) == NULL, "an unlisted bookie");
	ok(bk_rack_map_find(map, "h2:1", NULL) == NULL, "an empty rack");
	ok(bk_rack_map_find(map, "h3:1", NULL) == NULL, "a null rack");
	bk_rack_map_free(map);
}

static void
test_invalid(void)
{
	tap_case("an invalid map is rejected");
	ok(decode("{\"a\":") == NULL, "truncated JSON");
	ok(decode("[]") == NULL, "an array of groups");
	ok(decode("{\"a\": 1}") == NULL, "a group that is not an object");
}

int
main(void)
{
	test_lookup();
	test_invalid();
	return (tap_done());
}
