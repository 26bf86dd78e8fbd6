package queues

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"time"

	"bk.example/bk"
)

// work starts a worker. The returned function stops it, and checks the remaining lag.
func work(t *testing.T, c *bk.Conn, options bk.WorkOptions, handler bk.Handler) func(lag uint64) {
	ctx, cancel := context.WithCancel(forever)
	ended := make(chan error)
	go func() { ended <- c.Work(ctx, t.Name(), "s", options, handler) }()
	return func(lag uint64) {
		t.Helper()
		cancel()
		expect(t, <-ended, nil)
		equal(t, must(c.Lag(forever, t.Name(), "s", 0)), lag)
	}
}

// Settings could take parts of this name for a comment or a quotation.
const deadSuffix = ` #"dead"`

func TestWorkOutcomes(t *testing.T) {
	for body, wanted := range map[string]struct {
		tries  []int
		reason string
	}{
		"error":    {[]int{1, 2}, "byte"},
		"panic":    {[]int{1, 2}, "panic: boom"},
		"nilpanic": {[]int{1, 2}, "panic"},
		"later":    {[]int{1, 2}, "not ready"},
		"reject":   {[]int{1}, "malformed"},
	} {
		t.Run(body, func(t *testing.T) {
			c, topic := setUp(t, body)
			dead := subscribe(t, c, topic+deadSuffix, "s")
			var tries []int
			options := bk.WorkOptions{MaxTries: 2, DeadLetter: topic + deadSuffix, RetryDelay: 1, MaxRetryDelay: 1}
			stop := work(t, c, options, func(_ context.Context, job *bk.Job) error {
				tries = append(tries, job.Tries)
				switch string(job.Data) {
				case "panic":
					panic("boom")
				case "nilpanic":
					panic(nil)
				case "later":
					return job.RetryAfter(time.Millisecond, "not ready")
				case "reject":
					return job.Reject("malformed")
				}
				return errors.New("NUL \x00 byte")
			})
			letter := must(dead.Receive(forever))
			stop(0)
			equal(t, tries, wanted.tries)
			equal(t, string(letter.Data), body)
			if reason := letter.Headers.Get("dead-reason"); !strings.Contains(reason, wanted.reason) {
				t.Fatalf("the reason is %q", reason)
			}
		})
	}
}

func TestWorkStopsWithoutAcknowledging(t *testing.T) {
	c, topic := setUp(t, "completes", "gives up")
	var started sync.WaitGroup
	started.Add(2)
	options := bk.WorkOptions{Concurrency: 2, Window: 3, MaxTries: 1, DeadLetter: topic + ".dead"}
	stop := work(t, c, options, func(ctx context.Context, job *bk.Job) error {
		started.Done()
		<-ctx.Done()
		if string(job.Data) == "completes" {
			return nil
		}
		return errors.New("the connection was closed")
	})
	started.Wait()
	must(c.Publish(forever, topic, []byte("waits")))
	stop(2)
	w := must(c.OpenWorker(forever, topic, "s", options))
	tries := map[string]int{}
	for len(tries) < 2 {
		job := must(w.Take(forever))
		tries[string(job.Data)] = job.Tries
	}
	equal(t, tries, map[string]int{"gives up": 1, "waits": 1})
	expect(t, w.Close(forever), nil)
}

func TestWorkIgnoresSuccessAfterTimeLimit(t *testing.T) {
	c, topic := setUp(t, "slow")
	dead := subscribe(t, c, topic+".dead", "s")
	ended := make(chan error, 1)
	options := bk.WorkOptions{TimeLimit: 20 * time.Millisecond, MaxTries: 1, DeadLetter: topic + ".dead"}
	stop := work(t, c, options, func(ctx context.Context, _ *bk.Job) error {
		<-ctx.Done()
		ended <- ctx.Err()
		return nil
	})
	expect(t, <-ended, context.DeadlineExceeded)
	equal(t, string(must(dead.Next(forever)).Data), "slow")
	stop(0)
}

func TestWorkWithManyHandlers(t *testing.T) {
	const count, handlers = 2000, 500
	c, topic := setUp(t)
	done := make(chan string, count)
	stop := work(t, c, bk.WorkOptions{Concurrency: handlers, TimeLimit: bk.NoTimeLimit},
		func(ctx context.Context, job *bk.Job) error {
			if _, isLimited := ctx.Deadline(); isLimited {
				t.Error("the handler has a deadline")
			}
			done <- string(job.Data)
			return nil
		})
	a := must(c.WriteTopic(forever, topic))
	for i := range count {
		must(a.Submit(forever, []byte(fmt.Sprint(i))))
	}
	expect(t, a.Close(forever), nil)
	for seen := map[string]bool{}; len(seen) < count; {
		seen[<-done] = true
	}
	stop(0)
	if threads := pprof.Lookup("threadcreate").Count(); threads > handlers/4 {
		t.Fatalf("the program has created %d threads", threads)
	}
}

func TestWorkerAnswersOnce(t *testing.T) {
	c, topic := setUp(t, "a", "b", "c")
	w := must(c.OpenWorker(forever, topic, "s", bk.WorkOptions{Window: 3}))
	first, second, third := must(w.Take(forever)), must(w.Take(forever)), must(w.Take(forever))
	results := make(chan error)
	go func() { results <- third.Finish() }()
	expect(t, <-results, nil)
	expect(t, third.Retry(""), bk.ErrStale)
	expect(t, second.HandBack(), nil)
	again := must(w.Take(forever))
	equal(t, again.Message, second.Message)
	expect(t, second.Finish(), bk.ErrStale)
	expect(t, again.Finish(), nil)

	go func() { results <- errorOf(w.Take(forever)) }()
	ctx, cancel := context.WithTimeout(forever, 20*time.Millisecond)
	defer cancel()
	expect(t, errorOf(w.Take(ctx)), context.DeadlineExceeded)
	expect(t, w.Close(forever), nil)
	expect(t, <-results, bk.ErrClosed)
	expect(t, first.Finish(), bk.ErrStale)
	equal(t, outputOf("hub-sub", "-s", "s", "--shared", "-c", "1", topic), string(first.Data)+"\n")
	equal(t, must(c.Lag(forever, topic, "s", 0)), 0)
}

func TestWorkEndsWhenFenced(t *testing.T) {
	c, topic := setUp(t, "a")
	err := c.Work(forever, topic, "s", bk.WorkOptions{Concurrency: 2}, func(ctx context.Context, _ *bk.Job) error {
		s := must(c.Subscribe(forever, topic, "s", bk.Fence))
		defer s.Close(forever)
		<-ctx.Done()
		return ctx.Err()
	})
	expect(t, err, bk.ErrFenced)
	equal(t, must(c.Lag(forever, topic, "s", 0)), 1)
}

func TestWorkMistakes(t *testing.T) {
	c, topic := setUp(t, "a")
	exit := func(context.Context, *bk.Job) error { runtime.Goexit(); return nil }
	for _, options := range []bk.WorkOptions{
		{Concurrency: -1}, {Concurrency: 2, Window: 1}, {MaxTries: 3}, {TimeLimit: -1}, {RetryFor: -1},
		{RetryFor: time.Hour}, {RetryFor: time.Hour, MaxTries: 2, DeadLetter: "dead"},
		{MaxRetryDelay: time.Second}, {RetryDelay: time.Hour, MaxRetryDelay: time.Second},
		{DeadLetter: "a\nwindow 5"}, {DeadLetter: `a' #"`}, {Flags: bk.Follow},
		{FromStart: true, Since: time.Unix(1, 0)}, {Settings: []string{"nonsense 1"}},
	} {
		expect(t, c.Work(forever, topic, "s", options, exit), bk.ErrInvalid)
	}
	expect(t, c.Work(forever, topic, "s", bk.WorkOptions{}, nil), bk.ErrInvalid)
	expect(t, new(bk.Job).Finish(), bk.ErrInvalid)
	ended, cancel := context.WithCancel(forever)
	cancel()
	expect(t, c.Work(ended, topic, "s", bk.WorkOptions{}, exit), nil)
	expired, cancel := context.WithTimeout(forever, 0)
	defer cancel()
	expect(t, c.Work(expired, topic, "s", bk.WorkOptions{}, exit), context.DeadlineExceeded)
	err := c.Work(forever, topic, "s", bk.WorkOptions{}, exit)
	equal(t, fmt.Sprint(err), "bk: a handler has called runtime.Goexit")
	equal(t, must(c.Lag(forever, topic, "s", 0)), 1)
}
