/*
 * service_info.c - tests of the service info codec and the choice of endpoint.
 */
#include "meta/bookie/registry.h"
#include "t/lib/golden.h"
#include "t/lib/tap.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Encode a service info as a string. The values used here produce no NUL
 * byte. */
static char *
payload(const char *host, uint16_t port, int64_t pid)
{
	struct bk_service_info info = {.nendpoints = 1, .pid = pid};
	struct bk_buf out;
	char *text;

	(void)strlcpy(info.endpoints[0].id, "bookie", 64);
	(void)strlcpy(info.endpoints[0].protocol, "bookie-rpc", 32);
	(void)strlcpy(info.endpoints[0].host, host, 256);
	info.endpoints[0].port = port;
	bk_buf_init(&out);
	is_int(bk_service_info_encode(&info, &out), 0, "encode a service info");
	text = strndup((char *)bk_buf_head(&out), bk_buf_len(&out));
	bk_buf_fini(&out);
	return (text);
}

static void
test_java_service_info(void)
{
	char **lines = golden_lines("peer/metadata.txt"), hex[2000], path[200];
	struct bk_service_info info;
	struct bk_buf out;
	uint8_t *bytes;
	size_t len, n = 0;

	tap_case("service info written by Java round-trips to the same bytes");
	for (char **line = lines; *line != NULL; line++) {
		if (strstr(*line, "/available/") == NULL ||
		    sscanf(*line, "create %199s %*s %1999[0-9a-f]", path,
			hex) != 2)
			continue;
		bytes = golden_bytes(hex, &len);
		is_int(bk_service_info_decode((struct bk_bytes){bytes, len},
			   "x", &info),
		    BK_OK, "%s can be read", path);
		ok(info.nendpoints == 1 &&
			strcmp(info.endpoints[0].id, "bookie") == 0 &&
			strcmp(info.endpoints[0].protocol, "bookie-rpc") == 0 &&
			strcmp(info.endpoints[0].host, "127.0.0.1") == 0 &&
			info.endpoints[0].port / 10 == 328,
		    "the decoded endpoint");
		bk_buf_init(&out);
		is_int(bk_service_info_encode(&info, &out), 0, "encode it");
		is_mem(bk_buf_head(&out), bk_buf_len(&out), bytes, len,
		    "the encoding matches");
		bk_buf_fini(&out);
		free(bytes);
		n++;
	}
	is_int(n, 8, "registrations in metadata.txt");
	golden_free(lines);
}

static const char spec_example[] =
    "32 21 0a06626f6f6b6965 10ed18"
    "1a0831302e302e302e31 220a626f6f6b69652d727063";

static void
test_example(void)
{
	struct bk_service_info info;
	char *text = payload("10.0.0.1", 3181, 0);
	size_t len;
	uint8_t *bytes = golden_bytes(spec_example, &len);

	tap_case("service info is encoded as expected and keeps the pid");
	is_mem(text, strlen(text), bytes, len, "the encoding of the example");
	free(bytes);
	free(text);
	text = payload("h", 1, 4711);
	is_int(bk_service_info_decode((struct bk_bytes){(uint8_t *)text,
					  strlen(text)},
		   "x", &info),
	    BK_OK, "decode a service info with a pid");
	is_int(info.pid, 4711, "the pid");
	free(text);
}

static enum bk_status
decode_hex(const char *hex, const char *id, struct bk_service_info *info)
{
	size_t len;
	uint8_t *bytes = golden_bytes(hex, &len);
	enum bk_status status =
	    bk_service_info_decode((struct bk_bytes){bytes, len}, id, info);

	free(bytes);
	return (status);
}

static void
test_unusual_payloads(void)
{
	static const struct {
		const char *hex, *id;
		enum bk_status status;
		size_t n;
	} cases[] = {
	    {"-", "host:3181", BK_OK, 1},
	    {"-", "host:3181:more", BK_OK, 1},
	    {"-", "free-form", BK_EBADMETA, 0},
	    {"-", ":3181", BK_EBADMETA, 0},
	    {"-", "host:", BK_EBADMETA, 0},
	    {"-", "host:65536", BK_EBADMETA, 0},
	    {"-", "host:x", BK_EBADMETA, 0},
	    {"ff", "b", BK_EBADMETA, 0},
	    {"32 21", "b", BK_EBADMETA, 0},
	    /* an endpoint without a port */
	    {"32 09 0a0161 1a0162 220163", "b", BK_EBADMETA, 0},
	    /* port 70000, and a NUL in the host: both are skipped */
	    {"32 0d 0a0161 10f0a204 1a0162 220163", "b", BK_OK, 0},
	    {"32 0b 0a0161 1001 1a0100 220163", "b", BK_OK, 0},
	    /* an endpoint with the optional auth and extensions fields,
	     * followed by an unknown property */
	    {"32 11 0a0161 1001 1a0162 220163 2a0164 320165 3a06 0a0161 120162",
		"b", BK_OK, 1},
	    {"0a0161", "b", BK_OK, 0},
	};
	struct bk_service_info info;

	tap_case("empty, invalid and extended service infos are handled");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		is_int(decode_hex(cases[i].hex, cases[i].id, &info),
		    cases[i].status, "payload %zu", i);
		is_int(info.nendpoints, cases[i].n, "the number of endpoints");
	}
	is_int(decode_hex("-", "host:3181:more", &info), BK_OK,
	    "decode an empty payload");
	is_str(info.endpoints[0].host, "host", "the host from the id");
	is_int(info.endpoints[0].port, 3181, "the port from the id");
}

static void
test_endpoint_choice(void)
{
	struct bk_service_info info = {.nendpoints = 3};
	struct sockaddr_un sun = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	const char *tmp = getenv("TMPDIR");

	tap_case("an existing Unix socket is preferred to TCP");
	(void)snprintf(sun.sun_path, sizeof(sun.sun_path), "%s/bk-reg.%d",
	    tmp != NULL ? tmp : "/tmp", (int)getpid());
	(void)strlcpy(info.endpoints[0].protocol, "http", 32);
	(void)strlcpy(info.endpoints[1].protocol, "bookie-rpc", 32);
	(void)strlcpy(info.endpoints[2].protocol, "bookie-unix", 32);
	(void)strlcpy(info.endpoints[2].host, sun.sun_path, 256);
	ok(bk_service_endpoint(&info) == &info.endpoints[1],
	    "a missing socket is skipped");
	is_int(bind(fd, (struct sockaddr *)&sun, sizeof(sun)), 0,
	    "create the socket");
	ok(bk_service_endpoint(&info) == &info.endpoints[2],
	    "an existing socket is chosen");
	(void)unlink(sun.sun_path);
	(void)close(fd);
	info.nendpoints = 1;
	ok(bk_service_endpoint(&info) == NULL, "no usable endpoint gives NULL");
}

static void
test_machines(void)
{
	static const struct {
		const char *host[2], *boot[2];
		bool is_persistent, is_shared;
	} cases[] = {
	    {{"a", "b"}, {"1", "1"}, false, true},
	    {{"a", "a"}, {"1", "2"}, false, false},
	    {{"a", "A"}, {"1", ""}, false, true},
	    {{"a", "b"}, {"", ""}, false, false},
	    {{"127.0.0.1", "localhost"}, {"", ""}, false, true},
	    {{"a", "a"}, {"1", "2"}, true, true},
	    {{"a", "b"}, {"1", "2"}, true, false},
	};

	tap_case(
	    "a current boot id identifies a machine, or else the address does");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct bk_service_info s[2];
		const struct bk_bookie_info a = {.service = &s[0],
						.is_persistent =
						    cases[i].is_persistent},
					    b = {.service = &s[1]};

		for (int k = 0; k < 2; k++) {
			s[k] =
			    (struct bk_service_info){.endpoints =
							 {{.protocol =
								 "bookie-rpc"}},
				.nendpoints = 1};
			(void)strlcpy(s[k].endpoints[0].host, cases[i].host[k],
			    sizeof(s[k].endpoints[0].host));
			(void)strlcpy(s[k].machine, cases[i].boot[k],
			    sizeof(s[k].machine));
		}
		is_int(bk_bookies_share_machine(&a, &b), cases[i].is_shared,
		    "case %zu", i);
	}
}

int
main(void)
{
	test_java_service_info();
	test_machines();
	test_example();
	test_unusual_payloads();
	test_endpoint_choice();
	return (tap_done());
}
