/* dead_report.c - logs moves, and builds the commands that the warnings suggest. */
#include "client/worker/dead_report.h"

#include "base/log/log_repeats.h"
#include "base/text/printable.h"

#include <inttypes.h>
#include <stdio.h>

#define BUF_TEXT(b) (int)bk_buf_len(b), (const char *)bk_buf_head(b)
#define ADVICE "to run it again, type: "

/* Append a command for the dead-letter topic. */
static int
put_command(const struct bk_dead_letters *d, const char *options,
    struct bk_buf *out)
{
	/* An operand cannot begin with a dash, so such a topic is piped in. */
	bool is_piped = d->topic[0] == '-';

	if (is_piped &&
	    (bk_buf_printf(out, "printf '%%s\\n' ") == -1 ||
		bk_put_shell_word(out, d->topic) == -1 ||
		bk_buf_printf(out, " | ") == -1))
		return (-1);
	if (d->command.len == 0 ||
	    bk_buf_put(out, d->command.data, d->command.len) == -1)
		return (-1);
	if (d->keyring_path != NULL &&
	    (bk_buf_printf(out, " --seal=") == -1 ||
		bk_put_shell_path(out, d->keyring_path) == -1))
		return (-1);
	if (bk_buf_printf(out, " %s ", options) == -1)
		return (-1);
	return (is_piped ? bk_buf_printf(out, "--topics -") :
			   bk_put_shell_word(out, d->topic));
}

/* Build the advice for a dead letter. Return false if there is none, or if it is so
 * long that the log would cut it, and so turn it into a different command. */
static bool
make_advice(const struct bk_dead_move *move, uint64_t id, struct bk_buf *out)
{
	const struct bk_dead_letters *d = move->letters;
	char requeue[32];

	/* --requeue needs both the job's subscription and that of the dead letters. */
	if (d->subscriber == NULL || move->lacks_keeper || id == 0 ||
	    bk_buf_printf(out, ADVICE) == -1)
		return (false);
	(void)snprintf(requeue, sizeof(requeue), "--requeue %" PRIu64, id);
	return (put_command(d, requeue, out) == 0 &&
	    bk_buf_len(out) <= LOG_LINE_MAX);
}

void
bk_dead_report_move(const struct bk_dead_move *move,
    const struct bk_dead_job *j, uint64_t id)
{
	const struct bk_dead_letters *d = move->letters;
	struct bk_buf advice = {0};
	bool has_advice = make_advice(move, id, &advice);
	char line[LOG_LINE_MAX + 1];
	int len;

	if (move->lost_headers > 0)
		bk_log(BK_LOG_ERROR,
		    "%.*s: message %" PRIu64
		    ": its dead letter lacks %zu of its headers, "
		    "because all headers together must not exceed %d bytes",
		    (int)j->source.len, (const char *)j->source.data,
		    j->message->id, move->lost_headers, BK_HUB_HEADER_MAX);
	len = snprintf(line, sizeof(line),
	    "%.*s: message %" PRIu64 ": try %u did not succeed (%s); moved "
	    "the message to dead-letter topic %s (%" PRIu64 " moved in total)",
	    (int)j->source.len, (const char *)j->source.data, j->message->id,
	    j->tries, j->reason, d->topic, d->moved);
	if (has_advice &&
	    (size_t)len + 2 + bk_buf_len(&advice) <= LOG_LINE_MAX) {
		bk_log(BK_LOG_WARNING, "%s; %.*s", line, BUF_TEXT(&advice));
	} else {
		bk_log(BK_LOG_WARNING, "%s", line);
		if (has_advice)
			bk_log(BK_LOG_WARNING, "%.*s", BUF_TEXT(&advice));
	}
	bk_buf_fini(&advice);
}
