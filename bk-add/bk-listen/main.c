/* main.c - the entry point and the command line of bk-listen. */
#include "bk-add/bk-listen/listen_options.h"
#include "bk-add/bk-listen/receiver.h"
#include "bk-add/writer/command/parse.h"
#include "meta/chain/shipper_record.h"

static struct listen_options input = {.max_connections = 10000};
static const char *framing = "auto";

static struct bk_opt table[] = {
    /* The setting max-connections belongs to the daemons, and does not apply. */
    {0, "max-connections", BK_OPT_INT, .value = &input.max_connections,
	.arg = "N", .help = "serve at most N connections", .min = 1,
	.max = 1000000},
    {0, "framing", BK_OPT_TEXT, .value = &framing, .arg = "FRAMING",
	.help = "how messages end: auto, lines or octets"},
    {0, "with-sender", BK_OPT_FLAG, .value = &input.with_sender,
	.help = "begin entries with the sender's address"},
    {0, "linger", BK_OPT_TIME, BK_OPT_BRIEF, &given.linger, .arg = "TIME",
	.help = "send a steady flow only every TIME"},
    RECORD_OPTS,
    RULE_OPTS,
    METRICS_OPT,
    DELIMITER_OPTS(BK_OPT_BRIEF),
    STREAM_OPTS,
    WAIT_OPT(BK_OPT_BRIEF),
    READY_FD_OPT,
    BK_OPT_END,
};

static const char *const examples[] = {
    "bk-listen 'syslog.%h' udp://127.0.0.1:5140",
    "bk-listen --with-sender fleet tcp://0.0.0.0:5140",
    "bk-listen web http://127.0.0.1:8514",
    NULL,
};

static const struct bk_program program = {
    .name = "bk-listen",
    .usage = "[OPTION]... NAME ADDR...",
    .purpose = "Store syslog messages or lines from any number of senders.",
    .examples = examples,
    .opts = table,
};

static void
parse(struct options *o, int argc, char **argv)
{
	char **operands = command_read(&program, o, argc, argv);

	if (operands[0] == NULL || operands[1] == NULL)
		bk_usage("missing %s",
		    operands[0] == NULL ? "log name" : "address");
	input.addresses.values = (const char **)(void *)(operands + 1);
	input.addresses.n = (size_t)(argv + argc - operands) - 1;
	listen_options_check(&input, framing);
	o->listen = &input;
	o->source = BK_SHIPPER_LISTEN;
	o->has_senders = true;
	command_configure(o, operands[0], NULL, argv + argc);
}

int
main(int argc, char **argv)
{
	struct options o;
	int status;

	parse(&o, argc, argv);
	if (input.with_sender)
		o.feed.input.framing.max -= SENDER_PREFIX_MAX;
	status = receiver_run(&o);
	options_fini(&o);
	return (status);
}
