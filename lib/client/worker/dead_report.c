/* dead_report.c - logs moves, and builds the commands that the warnings suggest. */
#include "client/worker/dead_report.h"

#include "base/log/log_repeats.h"
#include "base/text/printable.h"

#include <inttypes.h>
#include <stdio.h>

#define BUF_TEXT(b) (int)bk_buf_len(b), (const char *)bk_buf_head(b)
#define ADVICE "to run it again, type: "

/* Append a command for the dead-letter topic that begins with `start`. `keyring_path` may
 * be NULL. */
static int
put_command(const struct bk_dead_letters *d, struct bk_bytes start,
    const char *options, const char *keyring_path, struct bk_buf *out)
{
	/* An operand cannot begin with a dash, so such a topic is piped in. */
	bool is_piped = d->topic[0] == '-';

	if (is_piped &&
	    (bk_buf_printf(out, "printf '%%s\\n' ") == -1 ||
		bk_put_shell_word(out, d->topic) == -1 ||
		bk_buf_printf(out, " | ") == -1))
		return (-1);
	if (start.len == 0 || bk_buf_put(out, start.data, start.len) == -1)
		return (-1);
	if (keyring_path != NULL &&
	    (bk_buf_printf(out, " --seal=") == -1 ||
		bk_put_shell_path(out, keyring_path) == -1))
		return (-1);
	if (bk_buf_printf(out, " %s ", options) == -1)
		return (-1);
	return (is_piped ? bk_buf_printf(out, "--topics -") :
			   bk_put_shell_word(out, d->topic));
}

static int
put_create_keeper(const struct bk_dead_letters *d, struct bk_bytes start,
    struct bk_buf *out)
{
	return (put_command(d, start,
	    "-s " BK_DEAD_LETTER_SUBSCRIBER " --create --seek start -c 0", NULL,
	    out));
}

/* Build the advice for a dead letter. Return false if there is none, or if it is so
 * long that the log would cut it, and so turn it into a different command. */
static bool
make_advice(const struct bk_dead_move *move, uint64_t id, struct bk_buf *out)
{
	const struct bk_dead_letters *d = move->letters;
	char requeue[32];

	/* The job of a temporary subscription cannot be requeued. */
	if (d->subscriber == NULL || id == 0 ||
	    bk_buf_printf(out, ADVICE) == -1)
		return (false);
	if (move->lacks_keeper &&
	    (put_create_keeper(d, d->command, out) == -1 ||
		bk_buf_printf(out, "; ") == -1))
		return (false);
	(void)snprintf(requeue, sizeof(requeue), "--requeue %" PRIu64, id);
	return (
	    put_command(d, d->command, requeue, d->keyring_path, out) == 0 &&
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

/* The worker may lack the right to subscribe, so the command omits its hub and credentials. */
void
bk_dead_report_no_keeper(struct bk_dead_letters *d)
{
	struct bk_buf command = {0};

	if (!d->keeper_reported &&
	    put_create_keeper(d, bk_text_bytes("hub-sub"), &command) == 0)
		bk_log(BK_LOG_WARNING,
		    "the dead-letter topic has no subscription named dead-letter; "
		    "to keep its messages for --requeue, run: %.*s",
		    BUF_TEXT(&command));
	d->keeper_reported = true;
	bk_buf_fini(&command);
}
