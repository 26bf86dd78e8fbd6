package bk

// #include <bk.h>
import "C"

import "context"

// A Worker takes jobs from a shared subscription. Conn.Work is simpler if one function can
// do each job.
type Worker struct {
	handle
	pointer *C.struct_bk_worker
	// Only the goroutine that has filled this channel polls, so a job wakes no others.
	turn   chan struct{}
	stacks stackLimit
}

// OpenWorker joins the workers of a shared subscription, which it creates if necessary.
func (c *Conn) OpenWorker(ctx context.Context, topic, subscriber string, options WorkOptions) (*Worker, error) {
	err := options.check()
	if err != nil {
		return nil, err
	}
	var pointer *C.struct_bk_worker
	err = c.do(ctx, "OpenWorker", func(s []*C.char) C.int {
		return C.bk_work(c.pointer, s[0], s[1], C.uint(options.Flags), s[2], &pointer)
	}, topic, subscriber, options.settings())
	if err != nil {
		return nil, err
	}
	w := &Worker{pointer: pointer, turn: make(chan struct{}, 1)}
	if err = w.watch(func(fd *C.int) C.int { return C.bk_worker_fd(w.pointer, fd) }, nil); err != nil {
		w.Close(ctx)
		return nil, err
	}
	return w, nil
}

// Take waits for the next job, and starts its try. The caller must answer the job. Taking
// may continue after ctx has ended; any other error is final.
func (w *Worker) Take(ctx context.Context) (*Job, error) {
	select {
	case w.turn <- struct{}{}:
		defer func() { <-w.turn }()
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return nil, wrap(ErrInterrupted, ctx.Err())
	}
	var job *Job
	err := w.poll(ctx, ErrInterrupted, func() C.int {
		var c *C.struct_bk_job
		result := C.bk_take(w.pointer, 0, &c)
		if result == C.BK_OK {
			job = newJob(w, c)
		}
		return result
	})
	return job, err
}

// Close hands back the unanswered jobs, waits until the answers are stored, and frees the
// worker, whatever the result.
func (w *Worker) Close(ctx context.Context) error {
	return w.close(ctx, func() C.int { return C.bk_worker_close(w.pointer) })
}
