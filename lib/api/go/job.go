package bk

// #include <bk.h>
import "C"

import (
	"context"
	"strings"
	"sync/atomic"
	"time"
)

// A Job is one try of a message. Any goroutine may answer it, with one of its methods.
// They do not wait. They return ErrStale, and have no effect, if the job was answered
// before, or may belong to another worker now. After the time limit, only Finish is accepted.
type Job struct {
	Message
	key       string
	worker    *Worker
	receipt   C.uint64_t
	timeLimit time.Duration // It is 0 if there is none.
	answered  atomic.Bool   // libbk has accepted an answer.
}

func newJob(w *Worker, c *C.struct_bk_job) *Job {
	return &Job{
		Message:   newMessage(C.GoBytes(c.data, C.int(c.size)), c.id, c.time_ms, c.details),
		worker:    w,
		receipt:   c.receipt,
		timeLimit: time.Duration(c.time_limit_ms) * time.Millisecond,
		key:       C.GoString(c.details.job_key),
	}
}

// Key identifies the job, even after it is requeued or has become a dead letter.
func (j *Job) Key() string {
	return j.key
}

func (j *Job) answer(call func(*C.struct_bk_worker) C.int) error {
	if j.worker == nil {
		return invalid("the job does not come from a worker")
	}
	return j.worker.poll(context.Background(), ErrStale, func() C.int {
		result := call(j.worker.pointer)
		if result == C.BK_OK {
			j.answered.Store(true)
		}
		return result
	})
}

func cReason(reason string) *C.char {
	if reason == "" {
		return nil
	}
	return cString(strings.ReplaceAll(reason, "\x00", `\x00`))
}

// Finish acknowledges the job.
func (j *Job) Finish() error {
	return j.answer(func(w *C.struct_bk_worker) C.int { return C.bk_finish(w, j.receipt) })
}

// Retry reports a failed try. The job runs again after the worker's retry delay, or becomes
// a dead letter with that reason after its last try.
func (j *Job) Retry(reason string) error {
	return j.answer(func(w *C.struct_bk_worker) C.int { return C.bk_retry(w, j.receipt, -1, cReason(reason)) })
}

// RetryAfter is like Retry with a delay of its own. The try counts, but causes no warning.
func (j *Job) RetryAfter(delay time.Duration, reason string) error {
	return j.answer(func(w *C.struct_bk_worker) C.int {
		return C.bk_retry(w, j.receipt, milliseconds(delay), cReason(reason))
	})
}

// Reject moves the job to the dead-letter topic. If there is none, it acts like Retry.
func (j *Job) Reject(reason string) error {
	return j.answer(func(w *C.struct_bk_worker) C.int { return C.bk_reject(w, j.receipt, cReason(reason)) })
}

// HandBack gives the job to the next free worker, without counting the try.
func (j *Job) HandBack() error {
	return j.answer(func(w *C.struct_bk_worker) C.int { return C.bk_hand_back(w, j.receipt) })
}
