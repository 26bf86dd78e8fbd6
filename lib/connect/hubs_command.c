/* hubs_command.c - builds the start of a command line that reaches a program's hubs. */
#include "base/text/printable.h"
#include "config/opt/opt.h"
#include "connect/hubs.h"

#include <string.h>

static bool
selects_hubs(const struct bk_opt *o)
{
	static const char *const names[] = {"config", "cluster", "hub",
	    "auth-file", "key-file", "peers-file"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (strcmp(o->name, names[i]) == 0)
			return (true);
	return (false);
}

/* Append the values that came from the environment, or those from the command line. */
static int
put_values(const struct bk_opt *opts, enum bk_opt_origin origin,
    struct bk_buf *out)
{
	bool is_variable = origin == BK_FROM_ENV;

	for (const struct bk_opt *o = opts; o->name != NULL; o++) {
		bool is_file = strcmp(o->name, "cluster") != 0 &&
		    strcmp(o->name, "hub") != 0;

		if (o->origin != origin || !selects_hubs(o))
			continue;
		if (bk_buf_printf(out, is_variable ? "%s=" : " --%s=",
			is_variable ? o->env : o->name) == -1 ||
		    (is_file ? bk_put_shell_path : bk_put_shell_word)(out,
			*(const char **)o->value) == -1 ||
		    (is_variable && bk_buf_put_u8(out, ' ') == -1))
			return (-1);
	}
	return (0);
}

int
bk_hubs_put_command(const struct bk_opt *opts, struct bk_buf *out)
{
	if (put_values(opts, BK_FROM_ENV, out) == -1 ||
	    bk_buf_printf(out, "hub-sub") == -1)
		return (-1);
	return (put_values(opts, BK_FROM_LINE, out));
}
