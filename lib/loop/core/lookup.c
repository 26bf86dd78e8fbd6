/*
 * lookup.c - calls getaddrinfo(3) on detached threads.
 *
 * The call cannot be interrupted, so its thread may outlive the lookups and the
 * loop that needed it. The thread therefore uses only the record of its name,
 * which lasts until the process exits. Lookups of one name share a thread.
 */
#include "loop/core/lookup.h"

#include "base/os/thread.h"
#include "env/fiber.h"
#include "loop/core/addr.h"

#include <bsd/sys/queue.h>
#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

/* A lookup waits this long before it settles for the name's last addresses. */
#define STALE_AFTER (250 * BK_MS)
/* A call that has exceeded BK_LOOKUP_TIMEOUT may never return, so another one
 * is started, up to this many for one name. */
#define THREADS_MAX 8

struct name {
	SLIST_ENTRY(name) next;
	LIST_HEAD(, bk_lookup) lookups;
	unsigned nthreads;
	/* Until this time, new lookups share the newest thread. */
	int64_t shared_until;
	struct bk_addresses last; /* The last addresses that were found. */
	int error;                /* The result of the last call. */
	char host[];
};

struct bk_lookup {
	LIST_ENTRY(bk_lookup) next;
	struct name *name;
	struct bk_wake *wake;
	struct bk_timer *timer;
	bool answered;
	bk_lookup_cb *cb;
	void *arg;
};

/* Protects `names`, the records in it, and the `answered` of each lookup. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static SLIST_HEAD(, name) names = SLIST_HEAD_INITIALIZER(names);

void
bk_lookup_after_fork(void)
{
	(void)pthread_mutex_init(&lock, NULL);
	SLIST_INIT(&names);
}

static int
error_of(int result)
{
	switch (result) {
	case 0:
		return (0);
	case EAI_AGAIN:
	case EAI_FAIL:
		return (BK_EDNSFAIL);
	case EAI_MEMORY:
		return (ENOMEM);
	case EAI_SYSTEM:
		return (
		    errno == EMFILE || errno == ENFILE ? errno : BK_EDNSFAIL);
	default:
		return (BK_ENOHOST);
	}
}

/* AI_ADDRCONFIG is not used, because it ignores loopback addresses, and would
 * hide the addresses of a family that the machine configures a moment later. */
static int
get_addresses(const char *host, int flags, struct bk_addresses *found)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
	    .ai_flags = flags};
	struct addrinfo *list, *ai;
	int error = error_of(getaddrinfo(host, NULL, &hints, &list));

	found->n = 0;
	if (error != 0)
		return (error);
	for (ai = list; ai != NULL && found->n < BK_ADDRESSES_MAX;
	     ai = ai->ai_next) {
		struct bk_address *a = &found->at[found->n];

		if (ai->ai_addrlen > sizeof(a->v6))
			continue;
		memcpy(&a->v6, ai->ai_addr, ai->ai_addrlen);
		a->len = ai->ai_addrlen;
		found->n++;
	}
	freeaddrinfo(list);
	return (found->n > 0 ? 0 : BK_ENOHOST);
}

bool
bk_lookup_numeric(const char *host, struct bk_addresses *found)
{
	return (get_addresses(host, AI_NUMERICHOST, found) == 0);
}

static void *
thread_main(void *arg)
{
	struct name *name = arg;
	struct bk_addresses found;
	struct bk_lookup *l;
	int error = get_addresses(name->host, 0, &found);

	(void)pthread_mutex_lock(&lock);
	name->nthreads--;
	name->shared_until = 0;
	name->error = error;
	if (error == 0 || error == BK_ENOHOST)
		name->last = found;
	LIST_FOREACH(l, &name->lookups, next) {
		l->answered = true;
		bk_wake_up(l->wake);
	}
	(void)pthread_mutex_unlock(&lock);
	return (NULL);
}

/* Called when a thread has answered, or when the lookup stops waiting. */
static void
finish(void *arg)
{
	struct bk_lookup *l = arg;
	bk_lookup_cb *cb = l->cb;
	struct bk_addresses found;
	int error;

	(void)pthread_mutex_lock(&lock);
	found = l->name->last;
	error = l->answered ? l->name->error : BK_EDNSSILENT;
	(void)pthread_mutex_unlock(&lock);
	arg = l->arg;
	bk_lookup_cancel(l);
	cb(arg, &found, found.n > 0 ? 0 : error);
}

/* Return the record of a name, or NULL when out of memory. */
static struct name *
find_name(const char *host)
{
	size_t size = strlen(host) + 1;
	struct name *name;

	SLIST_FOREACH(name, &names, next)
		if (strcmp(name->host, host) == 0)
			return (name);
	if ((name = calloc(1, sizeof(*name) + size)) == NULL)
		return (NULL);
	memcpy(name->host, host, size);
	SLIST_INSERT_HEAD(&names, name, next);
	return (name);
}

/* Make the lookup wait for a thread. The caller holds the lock. Return 0 or an
 * errno value. */
static int
join_thread(struct bk_lookup *l, const char *host)
{
	struct name *name = find_name(host);
	int64_t now = bk_clock_now();
	pthread_t thread;
	int error;

	if (name == NULL)
		return (ENOMEM);
	if (now >= name->shared_until && name->nthreads < THREADS_MAX) {
		if ((error = bk_thread_start(&thread, thread_main, name)) != 0)
			return (error);
		(void)pthread_detach(thread);
		name->nthreads++;
		name->shared_until = now + BK_LOOKUP_TIMEOUT;
	}
	l->name = name;
	LIST_INSERT_HEAD(&name->lookups, l, next);
	bk_timer_set(l->timer,
	    name->last.n > 0 ? STALE_AFTER : BK_LOOKUP_TIMEOUT);
	return (0);
}

struct bk_lookup *
bk_lookup_new(struct bk_loop *loop, const char *host, bk_lookup_cb *cb,
    void *arg)
{
	struct bk_lookup *l = calloc(1, sizeof(*l));
	int error;

	if (l == NULL)
		return (NULL);
	l->cb = cb;
	l->arg = arg;
	if ((l->timer = bk_timer_new(loop, finish, l)) == NULL ||
	    (l->wake = bk_wake_new(loop, finish, l)) == NULL) {
		error = errno;
	} else {
		(void)pthread_mutex_lock(&lock);
		error = join_thread(l, host);
		(void)pthread_mutex_unlock(&lock);
	}
	if (error == 0)
		return (l);
	bk_lookup_cancel(l);
	errno = error;
	return (NULL);
}

void
bk_lookup_cancel(struct bk_lookup *l)
{
	if (l == NULL)
		return;
	(void)pthread_mutex_lock(&lock);
	if (l->name != NULL)
		LIST_REMOVE(l, next);
	(void)pthread_mutex_unlock(&lock);
	bk_wake_free(l->wake);
	bk_timer_free(l->timer);
	free(l);
}

static void
on_warm(void *event, const struct bk_addresses *found, int error)
{
	(void)found;
	(void)error;
	bk_event_complete(event, BK_OK);
}

void
bk_lookup_warm(struct bk_loop *loop, const char *host)
{
	struct bk_event ended = {0};
	struct bk_lookup *l = bk_lookup_new(loop, host, on_warm, &ended);

	if (l != NULL &&
	    bk_event_wait(bk_loop_env(loop), &ended, BK_FOREVER) != BK_OK &&
	    !ended.occurred)
		bk_lookup_cancel(l);
}
