/* speed_test.c - times padded requests to one bookie. */
#include "client/core/speed_test.h"

#include "client/core/client.h"

#include <assert.h>
#include <sys/param.h>

/* The last padding is what the slow bookie transfers in this time. The rival must return it
 * in half the time, which takes four times the speed. */
#define PADDING_TIME (250 * BK_MS)
#define PADDING_MIN 512
#define PADDING_MAX 65536 /* A bookie returns no more. */
/* The first padding fits the initial window of TCP, which then grows as fast. */
#define DOUBLINGS 3
/* A shorter delay may be due to a busy processor. */
#define DELAY_MIN (20 * BK_MS)
#define TEST_PAUSE BK_SECOND
#define RESULT_LIFETIME (3 * BK_SECOND)

static bk_reply_cb on_response;

static void
end_test(struct bk_speed_test *t, bool has_passed)
{
	t->has_passed = has_passed;
	t->ended_at = bk_now(t->env);
}

static void
send_padding(struct bk_speed_test *t, size_t padding)
{
	/* Without `const`, the array takes no space in the program's file. */
	static uint8_t zeros[PADDING_MAX];
	const struct bk_request req = {.op = BK_OP_BOOKIE_INFO,
	    .version = 3,
	    .body = {zeros, padding}};

	assert(t->ticket == 0 && padding <= sizeof(zeros));
	t->padding = padding;
	t->sent_at = bk_now(t->env);
	t->ticket = t->env->ops->send(t->env, t->rival, &req,
	    BK_REQUEST_TIMEOUT, on_response, t);
	if (t->ticket == 0)
		end_test(t, false);
}

/* A refusal also shows that the padding has arrived. */
static void
on_response(void *arg, const struct bk_response *resp)
{
	struct bk_speed_test *t = arg;
	int64_t delay = bk_now(t->env) - t->sent_at -
	    bk_flow_of(t->env, t->rival, BK_DOWNLOAD).latency;
	bool is_prompt = resp->status != BK_ETIMEOUT &&
	    resp->status != BK_EUNREACHABLE && delay <= t->delay_max;

	t->ticket = 0;
	if (is_prompt && 2 * t->padding <= t->padding_max)
		send_padding(t, 2 * t->padding);
	else
		end_test(t, is_prompt);
}

void
bk_speed_test_start(struct bk_speed_test *t, struct bk_env *env,
    struct bk_peer *rival, double speed)
{
	double bytes = speed * (double)PADDING_TIME / (double)BK_SECOND;
	double share = bytes > PADDING_MAX ? PADDING_MAX / bytes : 1;

	if (t->ticket != 0 ||
	    (t->ended_at != 0 && bk_now(env) - t->ended_at < TEST_PAUSE))
		return;
	t->env = env;
	t->rival = rival;
	t->padding_max = (size_t)MAX(MIN(bytes, PADDING_MAX), PADDING_MIN);
	t->delay_max =
	    MAX((int64_t)(share * (double)PADDING_TIME) / 2, DELAY_MIN);
	send_padding(t, t->padding_max >> DOUBLINGS);
}

bool
bk_speed_test_has_passed(const struct bk_speed_test *t)
{
	return (
	    t->has_passed && bk_now(t->env) - t->ended_at < RESULT_LIFETIME);
}

void
bk_speed_test_cancel(struct bk_speed_test *t)
{
	bk_env_cancel(t->env, &t->ticket);
}
