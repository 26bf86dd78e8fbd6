package queues

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bk.example/bk"
)

const shortLimit = 20 * time.Millisecond

func awaitLag(t *testing.T, c *bk.Conn, lag uint64) {
	for must(c.Lag(forever, t.Name(), "s", 0)) > lag {
		time.Sleep(5 * time.Millisecond)
	}
}

func TestWorkReplacesOverdueHandlers(t *testing.T) {
	for name, options := range map[string]bk.WorkOptions{
		"field":   {TimeLimit: shortLimit},
		"setting": {Settings: []string{"time-limit 20ms"}},
	} {
		t.Run(name, func(t *testing.T) {
			c, _ := setUp(t, "hang", "hang", "hang", "good")
			options.Concurrency, options.RetryDelay = 2, time.Hour
			stop := work(t, c, options, func(_ context.Context, job *bk.Job) error {
				if string(job.Data) == "hang" {
					select {}
				}
				return job.Finish()
			})
			awaitLag(t, c, 3)
			stop(3)
		})
	}
}

func TestWorkEndsWithTooManyOverdueHandlers(t *testing.T) {
	c, topic := setUp(t, "hang")
	options := bk.WorkOptions{Concurrency: 2, TimeLimit: shortLimit, RetryDelay: 1, MaxRetryDelay: 1}
	err := c.Work(forever, topic, "s", options, func(context.Context, *bk.Job) error { select {} })
	expect(t, err, bk.ErrOverdue)
	equal(t, strings.Contains(err.Error(), ": 8 are still running"), true)
	equal(t, must(c.Lag(forever, topic, "s", 0)), 1)
}

func TestWorkForgetsOverdueHandlersThatReturn(t *testing.T) {
	c, _ := setUp(t, "slow")
	options := bk.WorkOptions{Concurrency: 2, TimeLimit: 5 * shortLimit, RetryDelay: 1, MaxRetryDelay: 1}
	stop := work(t, c, options, func(ctx context.Context, job *bk.Job) error {
		if job.Tries > 12 {
			return job.Finish()
		}
		<-ctx.Done()
		return nil
	})
	awaitLag(t, c, 0)
	stop(0)
}

func TestWorkWaitsForHandlerThatHasAnswered(t *testing.T) {
	c, topic := setUp(t, "a")
	stop := make(chan struct{})
	var wasInTime, hasReturned atomic.Bool
	options := bk.WorkOptions{Concurrency: 2, TimeLimit: time.Second, RetryDelay: time.Hour, Stop: stop}
	began := time.Now()
	expect(t, c.Work(forever, topic, "s", options, func(ctx context.Context, job *bk.Job) error {
		defer hasReturned.Store(true)
		err := job.Finish()
		wasInTime.Store(time.Since(began) < time.Second)
		close(stop)
		<-ctx.Done()
		time.Sleep(10 * shortLimit)
		return err
	}), nil)
	equal(t, wasInTime.Load() && !hasReturned.Load(), false)
}

func TestWorkAcceptsLateFinishAndStaysSerial(t *testing.T) {
	c, _ := setUp(t, "a", "b")
	var running atomic.Int32
	options := bk.WorkOptions{TimeLimit: shortLimit, RetryDelay: time.Hour}
	stop := work(t, c, options, func(_ context.Context, job *bk.Job) error {
		defer running.Add(-1)
		if running.Add(1) > 1 {
			t.Error("two handlers run at once")
		}
		time.Sleep(5 * shortLimit)
		return job.Finish()
	})
	awaitLag(t, c, 0)
	stop(0)
}

func TestWorkIgnoresLateSuccessWhileItEnds(t *testing.T) {
	c, topic := setUp(t, "a")
	outer, cancel := context.WithCancel(forever)
	defer cancel()
	expect(t, c.Work(outer, topic, "s", bk.WorkOptions{TimeLimit: shortLimit}, func(ctx context.Context, _ *bk.Job) error {
		<-ctx.Done()
		cancel()
		return nil
	}), nil)
	equal(t, must(c.Lag(forever, topic, "s", 0)), 1)
}

func TestWorkCompletesRunningJobsAfterStop(t *testing.T) {
	c, topic := setUp(t, "a", "b", "c")
	stop := make(chan struct{})
	options := bk.WorkOptions{Window: 3, Stop: stop}
	handler := func(ctx context.Context, _ *bk.Job) error {
		close(stop)
		time.Sleep(shortLimit)
		return ctx.Err()
	}
	for range 2 {
		expect(t, c.Work(forever, topic, "s", options, handler), nil)
		equal(t, must(c.Lag(forever, topic, "s", 0)), 2)
	}
}

func TestWorkRetriesForAPeriod(t *testing.T) {
	c, topic := setUp(t, "bad")
	dead := subscribe(t, c, topic+".dead", "s")
	began := time.Now()
	options := bk.WorkOptions{RetryFor: time.Second, DeadLetter: topic + ".dead"}
	stop := work(t, c, options, func(context.Context, *bk.Job) error { return errors.New("down") })
	equal(t, string(must(dead.Next(forever)).Data), "bad")
	equal(t, time.Since(began) >= time.Second, true)
	stop(0)
}

func TestWorkersShareTheLimitPerTopic(t *testing.T) {
	c, topic := setUp(t)
	first := must(c.OpenWorker(forever, topic, "ordered", bk.WorkOptions{PerTopic: 1}))
	defer first.Close(forever)
	_, err := c.OpenWorker(forever, topic, "ordered", bk.WorkOptions{PerTopic: 2})
	equal(t, errors.Is(err, bk.ErrBusy), true)
}

// The hub is stopped at first, and is started after this test has printed a line.
func TestFirstCall(t *testing.T) {
	standard, topic := captureStandardLog(), t.Name()
	c := must(bk.Connect(forever))
	calls := []func() error{
		func() error { return errorOf(c.Publish(forever, topic, nil)) },
		func() error { return errorOf(c.WriteTopic(forever, topic)) },
		func() error { return errorOf(c.Subscribe(forever, topic, "reader", 0)) },
		func() error { return errorOf(c.OpenWorker(forever, topic, "worker", bk.WorkOptions{})) },
	}
	results := make(chan error)
	for _, call := range calls {
		go func(call func() error) { results <- call() }(call)
	}
	standard.await(t, "no hub is running")
	expect(t, must(c.WriteLog(forever, "log", 0)).Close(forever), nil)
	fmt.Println("the log is written")
	for range calls {
		expect(t, <-results, nil)
	}
	for len(standard) > 0 {
		equal(t, strings.Contains(<-standard, "no hub is running"), false)
	}
}
