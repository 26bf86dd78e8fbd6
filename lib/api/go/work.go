package bk

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"
)

// A Handler does a job, and returns nil only if the job is done. Its context ends at the
// job's time limit, when Work's context ends, and when Work fails.
type Handler func(ctx context.Context, job *Job) error

// Work joins the workers of a shared subscription, which it creates if necessary, and calls
// handler for each job. A job is acknowledged if the handler returns nil, and retried if it
// returns an error or panics. A handler may instead answer the job itself before it returns.
//
// When ctx ends, Work waits for the running handlers. It hands back the jobs of those that
// return an error, and the jobs that have not started, without counting a try. It returns
// nil once all answers are stored. The connection's setting "timeout" limits that last wait.
// If the deadline of ctx passes before Work has joined the workers, it returns an error.
//
// With an explicit time limit and a Concurrency above 1, a handler whose job is unanswered at
// the limit is overdue: it no longer counts against Concurrency, and Work does not wait for it.
// When four times Concurrency handlers are overdue, Work returns ErrOverdue.
func (c *Conn) Work(ctx context.Context, topic, subscriber string, options WorkOptions, handler Handler) error {
	if handler == nil {
		return invalid("the handler is nil")
	}
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	taking, stopTaking := context.WithCancel(ctx)
	go func() {
		defer stopTaking()
		select {
		case <-options.Stop:
		case <-ctx.Done():
		}
	}()
	w, err := c.OpenWorker(taking, topic, subscriber, options)
	if errors.Is(err, context.Canceled) {
		return nil
	} else if err != nil {
		return err
	}
	p := pool{worker: w, handler: handler, size: options.concurrency(), stop: options.Stop,
		replaces: options.Concurrency > 1 && options.hasTimeLimit()}
	err = p.run(ctx, taking, abort)
	if closeErr := w.Close(context.Background()); err == nil {
		err = closeErr
	}
	return err
}

// run calls the handler, answers the job, and logs a failure.
func (j *Job) run(ctx context.Context, handler Handler) {
	returned := false // recover alone would miss panic(nil).
	defer func() {
		if value := recover(); !returned {
			reason := "runtime.Goexit or panic(nil)"
			if value != nil {
				reason = fmt.Sprint("panic: ", value)
			}
			j.Retry(reason)
			if j.worker.stacks.allow() {
				j.warnf("failed: %s\n%s", reason, debug.Stack())
			} else {
				j.warnf("failed in try %d: %q", j.Tries, reason)
			}
		}
	}()
	limited, deadline := ctx, time.Now().Add(j.timeLimit)
	if j.timeLimit > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	err := ctx.Err()
	if err == nil {
		err = handler(limited, j)
	}
	switch {
	case j.answered.Load():
		if err != nil {
			j.warnf("was answered, but its handler then failed: %q", err)
		}
	case j.timeLimit > 0 && time.Until(deadline) <= 0:
		// The handler was cancelled, so it may have done nothing even if it returned nil.
		j.timeOut()
		j.warnf("exceeded its time limit of %v in try %d; the handler returned %q", j.timeLimit, j.Tries, fmt.Sprint(err))
	case err == nil:
		if err = j.Finish(); err != nil && !j.answered.Load() {
			j.warnf("was not acknowledged, and may run again: %v", err)
		}
	case ctx.Err() != nil:
		j.HandBack()
	default:
		j.Retry(err.Error())
		j.warnf("failed in try %d: %q", j.Tries, err)
	}
	returned = true
}

// timeOut counts a failed try, unless libbk's own timer has done that.
func (j *Job) timeOut() {
	j.Retry(fmt.Sprint("timed out after ", j.timeLimit))
}

func (j *Job) warnf(format string, values ...any) {
	warn(fmt.Sprintf("%q: job %d %s", j.Topic, j.ID, fmt.Sprintf(format, values...)))
}
