package bk

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Work ends when this many times Concurrency handlers are overdue.
const overdueFactor = 4

// A pool runs the handlers of one call of Work. Each of its goroutines takes one job at a time.
type pool struct {
	worker  *Worker
	handler Handler
	size    int
	stop    <-chan struct{}
	// If this is true, a new goroutine replaces one whose handler exceeds the time limit.
	replaces bool

	// Each goroutine sends either the reason for its end, or the job that became overdue.
	ended   chan error
	overdue chan overdueTry
}

type overdueTry struct {
	job      *Job
	returned <-chan struct{} // It is closed when the handler returns.
}

// run takes jobs until the context taking ends, and waits for the handlers that are not
// overdue. After an error it calls abort, which must end both contexts.
func (p *pool) run(ctx, taking context.Context, abort func()) (err error) {
	p.ended, p.overdue = make(chan error), make(chan overdueTry)
	for i := 0; i < p.size; i++ {
		go p.serve(ctx, taking)
	}
	var overdue []overdueTry
	for active := p.size; active > 0; {
		var cause error
		select {
		case cause = <-p.ended:
		case try := <-p.overdue:
			overdue = stillRunning(append(overdue, try))
			if len(overdue) < overdueFactor*p.size || taking.Err() != nil {
				go p.serve(ctx, taking)
				continue
			}
			cause = fmt.Errorf("%w: %d are still running after their time limit", ErrOverdue, len(overdue))
		}
		active--
		if err == nil && !errors.Is(cause, ErrInterrupted) {
			err = cause
			abort()
		}
	}
	for _, try := range overdue {
		try.job.timeOut()
	}
	return err
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

func stillRunning(tries []overdueTry) []overdueTry {
	running := tries[:0]
	for _, try := range tries {
		if !isClosed(try.returned) {
			running = append(running, try)
		}
	}
	return running
}

func (p *pool) serve(ctx, taking context.Context) {
	cause := errors.New("bk: a handler has called runtime.Goexit")
	returned := make(chan struct{})
	isReplaced := false
	defer func() {
		close(returned)
		if !isReplaced {
			p.ended <- cause
		}
	}()
	for !isReplaced {
		job, err := p.worker.Take(taking)
		if err != nil {
			cause = err
			return
		}
		if isClosed(p.stop) { // The context taking ends slightly later.
			job.HandBack()
			cause = ErrInterrupted
			return
		}
		p.runTry(ctx, overdueTry{job, returned}, &isReplaced)
	}
}

// runTry runs the handler. It sets isReplaced even if the handler calls runtime.Goexit.
func (p *pool) runTry(ctx context.Context, try overdueTry, isReplaced *bool) {
	if p.replaces && try.job.timeLimit > 0 {
		verdict := make(chan bool, 1)
		timer := time.AfterFunc(try.job.timeLimit, func() {
			// An answered job may never run again, so Work must wait for its handler.
			isOverdue := !try.job.answered.Load()
			if isOverdue {
				p.overdue <- try
			}
			verdict <- isOverdue
		})
		defer func() { *isReplaced = !timer.Stop() && <-verdict }()
	}
	try.job.run(ctx, p.handler)
}
