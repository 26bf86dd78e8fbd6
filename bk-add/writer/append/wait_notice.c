/* wait_notice.c - writes and removes the record that waiter.h describes. */
#include "bk-add/writer/append/wait_notice.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/writer/record/service.h"
#include "bk-add/writer/rules/line_rules.h"
#include "client/name/named_log.h"
#include "meta/chain/waiter.h"
#include "meta/ledger/tree.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>
#include <unistd.h>

/* The lock of a writer whose machine has crashed lasts until its ZooKeeper
 * session expires, which takes 10 s and up to one tick of the server. */
#define HANDOVER_MAX (12 * BK_SECOND)

static void
put(struct bk_buf *out, const char *text)
{
	xbuf_put(out, text, strlen(text) + 1);
}

/* Append this process's command, with the host and the file added to the log
 * name. Append nothing if the name has both already, if systemd would restart the old command,
 * or if the command has rules, which may spell out secrets. */
static void
put_command(struct bk_buf *out, const struct options *o)
{
	const char *host = strstr(o->name_format, "%h") == NULL ? ".%h" : "";
	bool lacks_file =
	    o->is_source_path && strstr(o->name_format, "%f") == NULL;
	const char *file = lacks_file ? ".%f" : "";
	const char end = BK_WAITER_WORD_END;

	if ((*host == '\0' && *file == '\0') || service_is_self() ||
	    rules_have_any())
		return;
	for (char **word = o->argv + 1; *word != NULL; word++)
		if (strchr(*word, end) != NULL)
			return;
	xbuf_printf(out, "%s%c", bk_log_program(), end);
	for (char **word = o->argv + 1; *word != NULL; word++) {
		/* The name is a whole word, or the end of "--log=NAME". */
		bool is_name =
		    strchr(*word, '\0') == strchr(o->name_format, '\0');

		xbuf_printf(out, "%s%s%s%c", *word, is_name ? host : "",
		    is_name ? file : "", end);
	}
}

static void
node_path(const struct wait_notice *n, const struct bk_runtime *s,
    char path[BK_PATH_MAX + 1])
{
	bk_tree_path(&s->tree, path, BK_WAITERS "/%" PRId64 "-%" PRIx64,
	    n->chain_id, n->session);
}

/* A standby writer without input, or a run that reads files, holds up no sender. A
 * pipeline queues on purpose, so only a socket or a named pipe counts. */
static bool
blocks_sender(const struct options *o)
{
	struct statfs fs;
	int unread;

	return (o->has_senders ||
	    (o->source == NULL && bk_input_has_pipe(&o->feed.input) &&
		fstatfs(STDIN_FILENO, &fs) == 0 && fs.f_type != PIPEFS_MAGIC &&
		ioctl(STDIN_FILENO, FIONREAD, &unread) == 0 && unread > 0));
}

void
wait_notice_update(struct wait_notice *n, struct bk_runtime *s,
    const struct options *o, const struct bk_lock_probe *probe)
{
	char self[128], directory[PATH_MAX], path[BK_PATH_MAX + 1];
	struct bk_buf record = {0};

	if (n->since == 0 || strcmp(n->owner, probe->owner) != 0) {
		wait_notice_clear(n, s);
		(void)strlcpy(n->owner, probe->owner, sizeof(n->owner));
		n->since = bk_clock_now();
	}
	if (bk_clock_now() - n->since < HANDOVER_MAX ||
	    (!o->follow && !blocks_sender(o)))
		return;
	/* Every call creates the node, because an earlier request may have
	 * failed or its session may have expired. */
	n->chain_id = probe->chain_id;
	n->session = bk_meta_session(s->meta);
	bk_tree_path(&s->tree, path, BK_WAITERS);
	bk_meta_create(s->meta, path, (struct bk_bytes){0}, BK_NODE_PERSISTENT,
	    bk_meta_ignore, NULL);
	node_path(n, s, path);
	bk_lock_owner_self(0, self);
	if (getcwd(directory, sizeof(directory)) == NULL)
		(void)strlcpy(directory, "/", sizeof(directory));
	put(&record, o->target);
	put(&record, self);
	put(&record, n->owner);
	if (o->follow) {
		put(&record, "");
		put(&record, directory);
		put_command(&record, o);
	}
	bk_meta_create(s->meta, path, bk_buf_content(&record),
	    BK_NODE_EPHEMERAL, bk_meta_ignore, NULL);
	bk_buf_fini(&record);
}

void
wait_notice_clear(struct wait_notice *n, struct bk_runtime *s)
{
	char path[BK_PATH_MAX + 1];

	if (n->session != 0) {
		node_path(n, s, path);
		bk_meta_remove(s->meta, path, BK_ANY_VERSION, bk_meta_ignore,
		    NULL);
	}
	*n = (struct wait_notice){0};
}
