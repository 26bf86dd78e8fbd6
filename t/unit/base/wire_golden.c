/*
 * wire_golden.c - decode and re-encode frames captured from Apache BookKeeper
 * 4.17.3, 4.10.0, 4.8.2 and 4.3.2 in both protocols. The bytes must not change.
 */
#include "t/lib/golden.h"
#include "t/lib/tap.h"
#include "wire/bookie/bookie_msg.h"

#include <stdlib.h>

/* Decode a payload and encode it into out. Return false if either step
 * fails. */
static bool
reencode(const uint8_t *payload, size_t len, bool request, struct bk_buf *out)
{
	struct bk_request req;
	struct bk_response resp;

	if (request)
		return (bk_request_decode(payload, len, &req) == BK_OK &&
		    bk_request_encode(&req, out) == 0);
	return (bk_response_decode(payload, len, &resp) == BK_OK &&
	    bk_response_encode(&resp, out) == 0);
}

/* Parse a line such as "b1c1> HEX # annotation". Return false if not a
 * frame. */
static bool
parse_line(const char *line, bool *request, const char **hex, size_t *len)
{
	const char *p = strpbrk(line, "<>");

	if (line[0] != 'b' || p == NULL || p - line > 6 || p[1] != ' ')
		return (false);
	*request = *p == '>';
	*hex = p + 2;
	*len = strcspn(*hex, " ");
	return (true);
}

static void
replay_line(const char *file, int number, const char *line, int *frames)
{
	struct bk_buf out;
	const char *hex;
	char *text;
	uint8_t *frame;
	size_t hexlen, len;
	bool request;

	if (!parse_line(line, &request, &hex, &hexlen))
		return;
	text = strndup(hex, hexlen);
	frame = golden_bytes(text, &len);
	bk_buf_init(&out);
	if (len < 4 || bk_be32_get(frame) != len - 4 ||
	    !reencode(frame + 4, len - 4, request, &out))
		ok(false, "%s:%d cannot be decoded and encoded: %.60s", file,
		    number, strchr(line, '#'));
	else if (bk_buf_len(&out) != len ||
	    memcmp(bk_buf_head(&out), frame, len) != 0)
		is_mem(bk_buf_head(&out), bk_buf_len(&out), frame, len,
		    "%s:%d is encoded to the same bytes", file, number);
	(*frames)++;
	bk_buf_fini(&out);
	free(frame);
	free(text);
}

static void
test_capture(const char *file, int atleast)
{
	char **lines = golden_lines(file);
	int i, frames = 0;

	tap_case("every frame in %s round-trips to the same bytes", file);
	for (i = 0; lines[i] != NULL; i++)
		replay_line(file, i + 1, lines[i], &frames);
	ok(frames >= atleast, "%s has enough frames (%d)", file, frames);
	golden_free(lines);
}

int
main(void)
{
	test_capture("peer/bookie-v2.txt", 110);
	test_capture("peer/bookie-v3.txt", 110);
	test_capture("peer/quorum.txt", 140);
	test_capture("peer/old-clients.txt", 70);
	return (tap_done());
}
