/* overlap.c - runs a bounded number of operands at once, and orders their diagnostics. */
#include "connect/overlap.h"

#include "base/buf.h"
#include "base/log/log.h"
#include "connect/operand.h"
#include "env/ahead.h"

#include <assert.h>
#include <sysexits.h>

#define WIDTH 32

struct task {
	struct bk_ahead_job job;
	bk_overlap_fn *fn;
	void *arg;
	int index, code;
	struct bk_operand operand;
	struct bk_fiber *fiber; /* This is NULL unless `fn` is running. */
	bool has_turn;
	struct bk_event turn;
	/* For each withheld line, a byte with its severity and a string. */
	struct bk_buf lines;
};

static struct task tasks[WIDTH];

static struct task *
current_task(void)
{
	struct bk_fiber *self = bk_fiber_self();

	for (int i = 0; self != NULL && i < WIDTH; i++)
		if (tasks[i].fiber == self)
			return (&tasks[i]);
	return (NULL);
}

static void
withhold(void *arg, enum bk_severity severity, const char *line)
{
	struct task *t = current_task();

	(void)arg;
	if (t == NULL || t->has_turn ||
	    bk_buf_printf(&t->lines, "%c%s%c", (int)severity, line, '\0') != 0)
		bk_log_deliver(severity, line);
}

void
bk_overlap_await_turn(void)
{
	struct task *t = current_task();

	if (t != NULL && !t->has_turn)
		(void)bk_event_wait(bk_fiber_env(), &t->turn, BK_FOREVER);
}

static void
give_turn(struct task *t)
{
	const char *text = (const char *)bk_buf_head(&t->lines);

	for (size_t at = 0; at < bk_buf_len(&t->lines);
	     at += strlen(text + at + 1) + 2)
		bk_log_deliver((enum bk_severity)text[at], text + at + 1);
	bk_buf_fini(&t->lines);
	t->has_turn = true;
	bk_event_signal(&t->turn);
}

static enum bk_status
run_task(void *item)
{
	struct task *t = item;

	t->fiber = bk_fiber_self();
	t->code = t->fn(t->arg, t->index);
	t->fiber = NULL;
	return (BK_OK);
}

static bool
may_join(const struct bk_ahead *queue, const struct bk_operand *next)
{
	for (const struct task *t = bk_ahead_first(queue); t != NULL;
	     t = bk_ahead_next(&t->job))
		if (!t->operand.is_name || !next->is_name ||
		    strcmp(t->operand.text, next->text) == 0)
			return (false);
	return (bk_ahead_has_room(queue));
}

/* Wait for the oldest task, and return its exit status. */
static int
finish_first(struct bk_ahead *queue)
{
	struct task *t = bk_ahead_first(queue);
	enum bk_status status;

	give_turn(t);
	status = bk_ahead_take(queue);
	return (status != BK_OK && t->code == EX_OK ?
		bk_runtime_fail(status, "%s", t->operand.text) :
		t->code);
}

static int
run(struct bk_env *env, const char *const *operands, int n, struct task next,
    bool stops)
{
	struct bk_ahead queue;
	int result = EX_OK, code;
	struct task *t;

	assert(current_task() == NULL);
	bk_ahead_init(&queue, env, WIDTH, run_task);
	bk_ahead_widen(&queue);
	bk_log_filter(withhold, NULL);
	while ((next.index < n || queue.count > 0) &&
	    (result == EX_OK || !stops)) {
		if (next.index < n)
			(void)bk_operand_parse(operands[next.index],
			    &next.operand);
		if (next.index < n && may_join(&queue, &next.operand)) {
			t = &tasks[next.index % WIDTH];
			*t = next;
			next.index++;
			bk_ahead_start(&queue, &t->job, t);
		} else if ((code = finish_first(&queue)) != EX_OK) {
			result = code;
		}
	}
	while ((t = bk_ahead_drop(&queue)) != NULL)
		bk_buf_fini(&t->lines);
	bk_log_filter(NULL, NULL);
	return (result);
}

int
bk_overlap(struct bk_env *env, const char *const *operands, int n,
    bk_overlap_fn *fn, void *arg)
{
	return (
	    run(env, operands, n, (struct task){.fn = fn, .arg = arg}, false));
}

int
bk_overlap_until_failure(struct bk_env *env, const char *const *operands, int n,
    bk_overlap_fn *fn, void *arg)
{
	return (
	    run(env, operands, n, (struct task){.fn = fn, .arg = arg}, true));
}
