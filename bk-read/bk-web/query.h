/* query.h - turns the body of a request into the arguments of a command that only searches. */
#ifndef WEB_QUERY_H
#define WEB_QUERY_H

#include "base/buf.h"
#include "config/opt/opt.h"

/* One of the commands that a request can run. */
struct command;

struct query {
	char **argv; /* This ends with NULL. */
	size_t argc, capacity;
	bool is_utc;
	char refusal[256]; /* A sentence that explains a failure. */
};

enum query_result { QUERY_OK, QUERY_INVALID };

/* Return the command with this name, which is the path of its requests, or NULL. */
const struct command *query_command(const char *name);
/* Parse `body`. The command also gets the settings among `own`, which are bk-web's options. The
 * caller calls query_fini() whatever the result. */
enum query_result query_parse(struct query *q, const struct command *c,
    const struct bk_opt *own, struct bk_bytes body);
void query_fini(struct query *q);

#endif
