/*
 * request_log.c - "request_log json|access MEGABYTES" prints a synthetic log of requests, as
 * JSON lines or in the combined format with an id.
 *
 * The output is the same on every run. One request in 50 fails, and a few paths are popular.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <time.h>

#define PICK(array) ((array)[below(sizeof(array) / sizeof(*(array)))])
#define START 1767225600 /* 2026-01-01T00:00:00Z */

static const char *const agents[] = {
    "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/128.0.0.0 Safari/537.36",
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:128.0) Gecko/20100101 Firefox/128.0",
    "tickets-android/3.9.1 okhttp/4.11.0", "Wget/1.21.3"};
static const char *const things[] = {"basket", "venue", "booking", "billing",
    "listing", "seating"};
static const char *const methods[] = {"GET", "GET", "GET", "POST"};
static const int successes[] = {200, 200, 200, 200, 200, 200, 204, 304, 404};
static const int failures[] = {500, 502, 503};

static long
below(size_t limit)
{
	return (lrand48() % (long)limit);
}

static int
print_request(int is_json, long long ms)
{
	char time_text[40], id[33], client[20], path[40];
	time_t seconds = START + ms / 1000;
	int status = below(50) == 0 ? PICK(failures) : PICK(successes);
	const char *method = PICK(methods), *agent = PICK(agents),
		   *thing = PICK(things);
	long host = below((size_t)below(60000) + 1), bytes = below(50000),
	     page = below(100);

	(void)strftime(time_text, sizeof(time_text),
	    is_json ? "%FT%T" : "%d/%b/%Y:%T", gmtime(&seconds));
	for (size_t i = 0; i + 1 < sizeof(id); i += 4)
		(void)snprintf(id + i, 5, "%04x",
		    (unsigned short)below(0x10000));
	(void)snprintf(client, sizeof(client), "10.7.%d.%d",
	    (unsigned char)(host >> 8), (unsigned char)host);
	(void)snprintf(path, sizeof(path), "/api/v1/%s/%d", thing,
	    (int)below((size_t)below(200) + 1));
	if (!is_json)
		return (printf(
		    "%s - - [%s +0000] \"%s %s?page=%ld HTTP/1.1\" %d %ld \"-\" \"%s\" id=%s\n",
		    client, time_text, method, path, page, status, bytes, agent,
		    id));
	return (printf(
	    "{\"time\":\"%s.%03lldZ\",\"level\":\"%s\",\"msg\":\"request served\",\"id\":\"%s\","
	    "\"client\":\"%s\",\"method\":\"%s\",\"path\":\"%s\",\"status\":%d,\"bytes\":%ld,\"ms\":%.1f,\"agent\":\"%s\"}\n",
	    time_text, ms % 1000, status >= 500 ? "error" : "info", id, client,
	    method, path, status, bytes, (double)below(9000) / 10, agent));
}

int
main(int argc, char **argv)
{
	long long left;
	int len = 0;

	if (argc != 3 || (left = strtoll(argv[2], NULL, 10) * 1000000) <= 0) {
		(void)fputs("usage: request_log json|access MEGABYTES\n",
		    stderr);
		return (EX_USAGE);
	}
	for (long long ms = 0; left > 0 && len >= 0;
	     left -= len, ms += below(8))
		len = print_request(strcmp(argv[1], "json") == 0, ms);
	return (len < 0 || fflush(stdout) != 0 ? EX_IOERR : EX_OK);
}
