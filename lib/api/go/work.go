package bk

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
)

// A Handler does a job, and returns nil only if the job is done. Its context ends at the
// job's time limit, and when the worker stops.
type Handler func(ctx context.Context, job *Job) error

// Work joins the workers of a shared subscription, which it creates if necessary, and calls
// handler for each job. A job is acknowledged if the handler returns nil, and retried if it
// returns an error or panics. A handler may instead answer the job itself before it returns.
//
// When ctx ends, Work waits for the running handlers. It hands back the jobs of those that
// return an error, and the jobs that have not started, without counting a try. It returns
// nil once all answers are stored. The connection's setting "timeout" limits that last wait.
func (c *Conn) Work(ctx context.Context, topic, subscriber string, options WorkOptions, handler Handler) error {
	if handler == nil {
		return invalid("the handler is nil")
	}
	w, err := c.OpenWorker(ctx, topic, subscriber, options)
	if errors.Is(err, ErrInterrupted) {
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

// run calls the handler and answers the job. A stale answer needs no action: either the
// handler has answered, or the job runs again.
func (j *Job) run(ctx context.Context, handler Handler) {
	returned := false // recover alone would miss panic(nil).
	defer func() {
		if value := recover(); !returned {
			warn(fmt.Sprintf("%q: job %d: panic: %v\n%s", j.Topic, j.ID, value, debug.Stack()))
			j.Retry(fmt.Sprint("panic: ", value))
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
	case limited.Err() != nil && ctx.Err() == nil: // libbk's own timer may be late.
		j.Retry(fmt.Sprint("timed out after ", j.timeLimit))
	case err == nil:
		j.Finish()
	case ctx.Err() != nil:
		j.HandBack()
	default:
		j.Retry(err.Error())
	}
	returned = true
}
