/* hint.c - warns about a log name that was probably meant as an input file. */
#include "bk-add/writer/conf/hint.h"

#include "base/log/log.h"
#include "meta/chain/chain.h"

#include <unistd.h>

/* A log is often named after the program or file that it records. That is no
 * mistake if data arrives on standard input, or if the log exists already. */
static bool
is_intended(const struct options *o, struct bk_runtime *s)
{
	struct stat st;
	int64_t id;

	if (o->feed.input.nfiles > 0)
		return (s != NULL &&
		    bk_named_log_lookup(&s->tree, o->target, &id) !=
			BK_ENONODE);
	return (fstat(STDIN_FILENO, &st) == 0 && !S_ISCHR(st.st_mode));
}

void
hint_file_as_name(const struct options *o, struct bk_runtime *s)
{
	const struct bk_input_spec *in = &o->feed.input;
	struct stat st;

	if (o->warns_of_file_name && in->message == NULL &&
	    stat(o->target, &st) == 0 && S_ISREG(st.st_mode) &&
	    (st.st_mode & S_IXUSR) == 0 && !bk_input_reads(in, &st) &&
	    !is_intended(o, s))
		bk_log(BK_LOG_WARNING,
		    "%s: the first operand is the log, so this file is not "
		    "read; to store it, put a log name before it%s",
		    o->target,
		    in->nfiles == 0 ? "; reading standard input" : "");
}
