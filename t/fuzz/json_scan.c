/* json_scan.c - fuzzes the JSON scanner against jansson, and the parsers that use it. */
#include "format/journal_json.h"
#include "format/split/container_line.h"
#include "format/time/time_keys.h"
#include "t/lib/json_oracle.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_bytes text = {data, size}, rest, part;
	struct bk_time_context times = {.is_quiet = true};
	struct bk_journal_fields fields;
	uint8_t *space;
	bool is_valid;
	struct bk_json_scan scan;
	struct bk_json_member member;

	/* jansson also counts a scalar towards its limit on the depth. */
	if (size == 0 || size >= 4096 || (space = malloc(size)) == NULL)
		return (0);
	if (oracle_compare(text, &is_valid) != NULL ||
	    bk_json_unescape(text, space) > size ||
	    bk_logfmt_unescape(text, space) > size)
		abort();
	for (scan = bk_json_scan(text); bk_json_next_lenient(&scan, &member);)
		if (scan.at > data + size)
			abort();
	(void)bk_journal_parse(&fields, text, space);
	for (rest = text; bk_journal_next(&rest, &part);)
		(void)bk_journal_decode(part, (char *)space, size);
	for (rest = text; bk_time_key_next(&rest, *data == '{') != 0;)
		(void)bk_time_key_value(rest);
	(void)bk_container_line_parse(text, &times);
	free(space);
	return (0);
}
