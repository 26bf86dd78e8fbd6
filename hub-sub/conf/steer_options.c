/*
 * steer_options.c - parses the operator's commands.
 *
 * An option that a command does not use is an error. Ignoring --where or -c, for example,
 * would skip more jobs than the user meant.
 */
#include "hub-sub/conf/steer_options.h"

#include "base/id_set.h"
#include "base/xalloc.h"
#include "config/opt/value/id_list.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <string.h>

static const struct command {
	const char *name;
	enum task task;
} commands[] = {
    {"list", TASK_LIST},
    {"run-now", TASK_RUN_NOW},
    {"skip", TASK_SKIP},
    {"requeue", TASK_REQUEUE},
    {"pause", TASK_PAUSE},
    {"resume", TASK_PAUSE},
};

static bool
is_given(const struct bk_program *p, const char *name)
{
	return (bk_opt_find(p, name)->origin == BK_FROM_LINE);
}

static bool
is_among(const char *name, const char *const *names)
{
	while (*names != NULL && strcmp(*names, name) != 0)
		names++;
	return (*names != NULL);
}

static bool
is_used(const struct command *c, const struct bk_program *p, const char *name)
{
	static const char *const by_all[] = {"subscriber", "shared", "attach",
	    "match", "topics", "wait", "yes", "seal", NULL};
	static const char *const by_lists[] = {"json", "format", NULL};
	static const char *const by_job_lists[] = {"count", "where", NULL};

	if (strcmp(name, c->name) == 0 || is_among(name, by_all))
		return (true);
	return (c->task == TASK_LIST &&
	    (is_among(name, by_lists) ||
		(is_given(p, "subscriber") && is_among(name, by_job_lists))));
}

static void
refuse_unused(const struct options *o, const struct command *c,
    const struct bk_program *p)
{
	/* The general options begin with --hub. */
	const struct bk_opt *general = bk_opt_find(p, "hub");

	for (const struct bk_opt *opt = p->opts; opt < general; opt++)
		if (opt->origin == BK_FROM_LINE && !is_used(c, p, opt->name))
			bk_usage("--%s cannot be combined with --%s", c->name,
			    opt->name);
	if (o->command != NULL)
		bk_usage("--%s cannot be combined with a command", c->name);
}

static void
parse_ids(struct options *o, const char *option,
    const struct bk_opt_list *texts)
{
	struct bk_id_list l;
	/* The file of --topics is read later, so steer_run() checks that it names one topic. */
	bool has_only_topics_file = o->ntopics == 0 && o->npatterns == 0;

	bk_id_list_option(option, texts, &l);
	o->all_ids = l.is_all;
	for (size_t i = 0; i < l.n; i++)
		xcheck(bk_id_range_put(&o->ids, l.ranges[i]));
	bk_id_list_fini(&l);
	if (bk_buf_len(&o->ids) > BK_HUB_JOBS_MAX)
		bk_usage("option --%s: too many ids; use ranges", option);
	if (!o->all_ids && !has_only_topics_file && !options_name_one_topic(o))
		bk_usage(
		    "option --%s: ids need exactly one TOPIC operand; separate them by commas, as in 3,7-9",
		    option);
}

static void
parse_pause(struct options *o, const char *time)
{
	/* In "--pause 10m orders", the time would be taken for a topic. */
	bool has_stray_time = *time == '\0' && o->ntopics > 0 &&
	    o->ntopics + o->npatterns > 1 &&
	    bk_opt_resemblance(NULL, o->topics[0]) != NULL;
	const char *why;
	int64_t ns;

	o->prefs.pause_ms = BK_HUB_PAUSE_FOREVER;
	if (has_stray_time)
		bk_usage(
		    "'%s' looks like a time; write --pause=%s, or name it last if it is a topic",
		    o->topics[0], o->topics[0]);
	if (*time == '\0')
		return;
	if (bk_parse_time(time, &ns, &why) != 0)
		bk_opt_invalid("pause", time, why);
	if (ns == 0)
		bk_usage("option --pause: the time must be greater than 0");
	o->prefs.pause_ms = (ns - 1) / BK_MS + 1;
}

void
steer_options_parse(struct options *o, const struct bk_program *p)
{
	const struct bk_opt_list all = {(const char *[]){"all"}, 1};

	for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++) {
		const struct command *c = &commands[i];

		if (!is_given(p, c->name))
			continue;
		refuse_unused(o, c, p);
		if (c->task != TASK_LIST && c->task != TASK_REQUEUE &&
		    !is_given(p, "subscriber"))
			bk_usage("--%s needs -s NAME", c->name);
		o->task = c->task;
		parse_ids(o, c->name,
		    c->task == TASK_LIST || c->task == TASK_PAUSE ?
			&all :
			bk_opt_find(p, c->name)->value);
	}
	if (is_given(p, "pause"))
		parse_pause(o,
		    *(const char *const *)bk_opt_find(p, "pause")->value);
}
