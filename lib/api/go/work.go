package bk

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
)

// A Handler does a job, and returns nil only if the job is done. Its context ends at the
// job's time limit, when Work's context ends, and when Work fails to take another job.
type Handler func(ctx context.Context, job *Job) error

// Work joins the workers of a shared subscription, which it creates if necessary, and calls
// handler for each job. A job is acknowledged if the handler returns nil, and retried if it
// returns an error or panics. A handler may instead answer the job itself before it returns.
//
// When ctx ends, Work waits for the running handlers. It hands back the jobs of those that
// return an error, and the jobs that have not started, without counting a try. It returns
// nil once all answers are stored. The connection's setting "timeout" limits that last wait.
// If the deadline of ctx passes before Work has joined the workers, it returns an error.
func (c *Conn) Work(ctx context.Context, topic, subscriber string, options WorkOptions, handler Handler) error {
	if handler == nil {
		return invalid("the handler is nil")
	}
	w, err := c.OpenWorker(ctx, topic, subscriber, options)
	if errors.Is(err, context.Canceled) {
		return nil
	} else if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error)
	for i := 0; i < options.concurrency(); i++ {
		go w.serve(ctx, handler, ended)
	}
	for i := 0; i < options.concurrency(); i++ {
		if cause := <-ended; err == nil && !errors.Is(cause, ErrInterrupted) {
			err = cause
			stop()
		}
	}
	if closeErr := w.Close(context.Background()); err == nil {
		err = closeErr
	}
	return err
}

// serve does one job at a time, and finally sends the reason for its end.
func (w *Worker) serve(ctx context.Context, handler Handler, ended chan<- error) {
	cause := errors.New("bk: a handler has called runtime.Goexit")
	defer func() { ended <- cause }()
	for {
		job, err := w.Take(ctx)
		if err != nil {
			cause = err
			return
		}
		job.run(ctx, handler)
	}
}

// run calls the handler and answers the job. It logs the results that libbk cannot accept.
func (j *Job) run(ctx context.Context, handler Handler) {
	returned := false // recover alone would miss panic(nil).
	defer func() {
		if value := recover(); !returned {
			reason := "runtime.Goexit or panic(nil)"
			if value != nil {
				reason = fmt.Sprint("panic: ", value)
			}
			j.Retry(reason)
			j.warnf("failed: %s\n%s", reason, debug.Stack())
		}
	}()
	limited := ctx
	if j.timeLimit > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, j.timeLimit)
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
	case limited.Err() != nil && ctx.Err() == nil: // libbk's own timer may be late.
		j.Retry(fmt.Sprint("timed out after ", j.timeLimit))
	case err == nil:
		if err = j.Finish(); err != nil && !j.answered.Load() {
			j.warnf("was not acknowledged, and may run again: %v", err)
		}
	case ctx.Err() != nil:
		j.HandBack()
	default:
		if j.Retry(err.Error()) != nil {
			j.warnf("failed: %q", err)
		}
	}
	returned = true
}

func (j *Job) warnf(format string, values ...any) {
	j.worker.log.warn(fmt.Sprintf("%q: job %d %s", j.Topic, j.ID, fmt.Sprintf(format, values...)))
}
