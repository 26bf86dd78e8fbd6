/*
 * dry_run.c - the dry run of hub-pub (-n), which counts the messages in the
 * input and lists the hubs, without publishing.
 */
#include "hub-pub/message.h"
#include "hub-pub/publish.h"

#include "base/log/log.h"
#include "base/text/printable.h"
#include "config/opt/opt.h"
#include "tool/tally.h"

#include <stdio.h>
#include <sysexits.h>

static int
check(void *arg, const struct bk_input_item *item, const char **why)
{
	struct message m;

	return (message_build(arg, item->cut.payload, &m, why));
}

static enum bk_status
show_hubs(const struct options *o)
{
	const struct bk_hub_events events = {0};
	struct bk_hubs_config config = o->hubs;
	struct bk_hubs *hubs;
	enum bk_status status;

	config.look = true;
	status = bk_hubs_open(&config, &events, NULL, &hubs);
	if (status != BK_OK)
		return (status);
	printf("hubs");
	for (size_t i = 0; i < hubs->naddresses; i++) {
		putchar(' ');
		bk_print_printable(stdout, hubs->addresses[i], "");
	}
	putchar('\n');
	bk_hubs_close(hubs);
	return (BK_OK);
}

int
dry_run(const struct options *o)
{
	struct builder builder = {.o = o};
	int status;

	status = bk_tally(&o->feed.input, "messages", check, &builder);
	builder_fini(&builder);
	if (status == EX_OK)
		status = bk_status_exit(show_hubs(o));
	return (status == EX_OK ? bk_close_stdout() : status);
}
