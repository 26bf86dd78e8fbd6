/*
 * fiber.h - sequential functions on the event loop.
 *
 * A fiber has its own stack, and runs until it waits. A function that may wait
 * is called blocking. Other fibers and callbacks run while it waits, so shared
 * state can change during the call.
 *
 * A blocking function may be called in a fiber, or on the thread's own stack
 * while the event loop is not running. There it runs the loop until the wait
 * ends, and returns BK_ECANCELED if the loop is stopped first. A callback must
 * not call a blocking function; it starts or signals a fiber instead.
 *
 * An object that owns a fiber cancels it before it frees anything that the
 * fiber uses. Every wait of the fiber then fails with BK_ECANCELED, so it
 * returns through its ordinary error paths before bk_fiber_cancel() does. A
 * request that was already sent may still take effect.
 */
#ifndef BK_FIBER_H
#define BK_FIBER_H

#include "env/env.h"

struct bk_fiber;
typedef void bk_fiber_fn(void *arg);

/* Run fn(arg) in a new fiber, starting from the event loop, and store the fiber
 * in *handle. An earlier fiber in *handle is cancelled first. *handle becomes
 * NULL when fn returns. If the result is BK_OK, fn is always called, even if
 * the fiber is cancelled before it starts. The only error is BK_ENOMEM. */
enum bk_status bk_fiber_start(struct bk_env *env, struct bk_fiber **handle,
    bk_fiber_fn *fn, void *arg);

/* Like bk_fiber_start(), but fn runs at once, until its first wait. *handle must
 * be NULL. */
enum bk_status bk_fiber_run(struct bk_env *env, struct bk_fiber **handle,
    bk_fiber_fn *fn, void *arg);
/* Like bk_fiber_run(), but the fiber has the caller's time limit. */
enum bk_status bk_fiber_fork(struct bk_env *env, struct bk_fiber **handle,
    bk_fiber_fn *fn, void *arg);
/* Like bk_fiber_run(), for work that must outlive its owner, such as the release
 * of a lock. Only freeing `env` cancels the fiber. */
enum bk_status bk_fiber_detach(struct bk_env *env, bk_fiber_fn *fn, void *arg);

/*
 * Cancel the fiber in *handle, if there is one, and set *handle to NULL.
 *
 * A fiber may call a user's callback, which may free the owner and so cancel
 * the very fiber that it runs in. That fiber cannot end at once and is only
 * marked. After such a callback, a fiber must therefore return or check
 * bk_fiber_cancelled() before it touches its owner.
 */
void bk_fiber_cancel(struct bk_fiber **handle);
/* Cancel all fibers of `env`. Call this before freeing `env`. */
void bk_fiber_cancel_all(struct bk_env *env);
/* Return whether the caller runs in a fiber that has been cancelled. */
bool bk_fiber_cancelled(void);
/* Return the calling fiber, or NULL outside a fiber. */
struct bk_fiber *bk_fiber_self(void);
/* Return the env of the calling fiber, or NULL outside a fiber. */
struct bk_env *bk_fiber_env(void);

/* Make all waits of the caller fail with BK_ETIMEOUT once `ns` have passed. An
 * earlier limit stays in force. Pass the result to bk_fiber_unlimit() to end
 * the new limit. */
int64_t bk_fiber_limit(struct bk_env *env, int64_t ns);
void bk_fiber_unlimit(int64_t outer);

/* Return the error with which the caller's next wait would fail at once, or
 * BK_OK. Call this before sending a request that cannot be taken back. */
enum bk_status bk_fiber_check(struct bk_env *env);

/* Something for which one fiber at a time can wait. A zeroed event is ready for
 * use. An event that occurs while nothing waits ends the next wait. */
struct bk_event {
	struct bk_fiber *waiter;
	bool occurred;
	enum bk_status status;
};

/* Block until the event occurs, reset it, and return its status. Return
 * BK_ETIMEOUT after `ns`, which may be BK_FOREVER. If the wait fails, the
 * caller must withdraw the request that would complete the event. */
enum bk_status bk_event_wait(struct bk_env *env, struct bk_event *e,
    int64_t ns);
/* Make the event occur, and run its waiter at once. This is a completion
 * callback whose argument is the struct bk_event. The waiter may free it. */
void bk_event_complete(void *event, enum bk_status status);
/* Make the event occur with BK_OK, and run its waiter from the event loop. */
void bk_event_signal(struct bk_event *e);

/* Block for `ns`. */
enum bk_status bk_sleep(struct bk_env *env, int64_t ns);

/* Block while fn(arg, i) runs for each i below n. The calls start in order, in
 * at most `width` fibers that inherit the caller's time limit. The first call
 * that fails cancels the others, and its error is returned. */
typedef enum bk_status bk_each_fn(void *arg, size_t i);
enum bk_status bk_fiber_each(struct bk_env *env, size_t n, size_t width,
    bk_each_fn *fn, void *arg);

#endif
