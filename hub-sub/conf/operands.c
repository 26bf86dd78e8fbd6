/* operands.c - warns about operands that are probably not meant as topics. */
#include "hub-sub/conf/operands.h"

#include "base/log/log.h"
#include "format/topic_name.h"

#include <string.h>

static bool
is_common_command(const char *name)
{
	static const char *const commands[] = {"awk", "bash", "cat", "curl",
	    "echo", "grep", "jq", "logger", "perl", "python", "python3", "sed",
	    "sh", "tee", "wc", "xargs"};

	for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++)
		if (strcmp(name, commands[i]) == 0)
			return (true);
	return (false);
}

void
operands_warn(const struct options *o)
{
	if (o->task != TASK_READ)
		return;
	for (size_t i = 0; i < o->ntopics; i++) {
		const char *name = o->topics[i];
		bool follows_topic =
		    i > 0 || o->list != NULL || o->npatterns > 0;

		if (bk_topic_is_file(name) ||
		    (follows_topic && o->command == NULL &&
			(is_common_command(name) ||
			    strncmp(name, "./", 2) == 0))) {
			bk_log(BK_LOG_WARNING,
			    "%s: the operand is taken as a topic; a command "
			    "needs -- before it, and a file of topics needs "
			    "--topics",
			    name);
			return;
		}
	}
}
