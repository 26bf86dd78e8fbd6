package queues

import (
	"context"
	"errors"
	"log"
	"runtime"
	"strings"
	"testing"
	"time"

	"bk.example/bk"
)

// The logger is global, so each TestWarning needs a process of its own.

type warnings chan string

func (w warnings) Write(line []byte) (int, error) {
	w <- string(line)
	return len(line), nil
}

func captureStandardLog() warnings {
	w := make(warnings, 1000)
	log.SetOutput(w)
	return w
}

// await returns the warnings that it takes to find all texts, in any order.
func (w warnings) await(t *testing.T, texts ...string) (all string) {
	t.Helper()
	for _, text := range texts {
		for !strings.Contains(all, text) {
			select {
			case line := <-w:
				all += line
			case <-time.After(2 * time.Minute):
				t.Fatalf("expected the warning %q, got %q", text, all)
			}
		}
	}
	return all
}

func subscribeWithStoredFilter(t *testing.T) {
	c, topic := setUp(t)
	outputOf("hub-sub", "-s", "s", "--where", "color=red", "-c", "0", topic)
	subscribe(t, c, topic, "s")
}

func TestWarningByDefault(t *testing.T) {
	standard := captureStandardLog()
	subscribeWithStoredFilter(t)
	standard.await(t, "--where")
}

func TestWarningToChosenLogger(t *testing.T) {
	standard, chosen := captureStandardLog(), make(warnings, 1000)
	expect(t, bk.SetLogger(func(line string) { chosen <- line }), nil)
	subscribeWithStoredFilter(t)
	chosen.await(t, "--where")
	equal(t, len(standard), 0)
}

func TestWarningDiscarded(t *testing.T) {
	standard := captureStandardLog()
	expect(t, bk.SetLogger(nil), nil)
	c, topic := setUp(t, "a")
	ctx, cancel := context.WithCancel(forever)
	defer cancel()
	expect(t, c.Work(ctx, topic, "s", bk.WorkOptions{}, func(context.Context, *bk.Job) error {
		cancel()
		panic("boom")
	}), nil)
	equal(t, len(standard), 0)
}

func TestWarningOfLostResult(t *testing.T) {
	standard := captureStandardLog()
	c, topic := setUp(t, "answers", "answers and fails", "is fenced")
	err := c.Work(forever, topic, "s", bk.WorkOptions{Concurrency: 2}, func(ctx context.Context, job *bk.Job) error {
		if job.ID == 1 {
			return job.Finish()
		} else if job.ID == 2 {
			job.Finish()
			return errors.New("late\nerror")
		}
		for must(c.Lag(forever, topic, "s", 0)) > 1 {
			time.Sleep(time.Millisecond)
		}
		defer must(c.Subscribe(forever, topic, "s", bk.Fence)).Close(forever)
		<-ctx.Done()
		return nil
	})
	expect(t, err, bk.ErrFenced)
	all := standard.await(t, "job 3 was not acknowledged, and may run again",
		`job 2 was answered, but its handler then failed: "late\nerror"`)
	equal(t, strings.Contains(all, "job 1 "), false)
}

func TestWarningOfGoexit(t *testing.T) {
	standard := captureStandardLog()
	c, topic := setUp(t, "a")
	c.Work(forever, topic, "s", bk.WorkOptions{}, func(context.Context, *bk.Job) error { runtime.Goexit(); return nil })
	standard.await(t, "job 1 failed: runtime.Goexit")
}

func TestWarningLimit(t *testing.T) {
	standard := captureStandardLog()
	c, _ := setUp(t, "a")
	done, began := make(chan bool), time.Now()
	stop := work(t, c, bk.WorkOptions{}, func(_ context.Context, job *bk.Job) error {
		if job.Tries <= 30 {
			job.RetryAfter(0, "")
			panic("boom")
		}
		close(done)
		return nil
	})
	<-done
	stop(0)
	log.Print("the worker has stopped")
	stacks := strings.Count(standard.await(t, "the worker has stopped"), "panic: boom\n")
	if stacks < 10 || stacks > 10*(1+int(time.Since(began).Minutes())) {
		t.Fatalf("the worker has logged %d stacks", stacks)
	}
}

func TestWarningBeforeClose(t *testing.T) {
	standard := captureStandardLog()
	c := must(bk.Connect(forever))
	outputOf("hub-sub", "-y", "-s", "bounded", "--bound", "9", "-c", "0", t.Name())
	must(c.Subscribe(forever, t.Name(), "bounded", 0))
	began := time.Now()
	expect(t, c.Close(), nil)
	if len(standard) == 0 && time.Since(began) < time.Second {
		t.Fatal("Close did not wait for the logger")
	}
	standard.await(t, "--bound")
}

func TestRefusalOfUnheardMessage(t *testing.T) {
	strict, lossy := must(bk.Connect(forever)), must(bk.Connect(forever, "lossy yes"))
	defer strict.Close()
	defer lossy.Close()
	expect(t, errorOf(strict.Publish(forever, t.Name(), nil)), bk.ErrNotStored)
	must(lossy.Publish(forever, t.Name(), nil))
}

func TestWarningOfEachHandlerError(t *testing.T) {
	standard := captureStandardLog()
	causes := strings.Fields("a b c d e f g h i j k l m n o")
	c, _ := setUp(t, causes...)
	stop := work(t, c, bk.WorkOptions{RetryDelay: time.Hour}, func(_ context.Context, job *bk.Job) error {
		return errors.New(string(job.Data))
	})
	for i, cause := range causes {
		causes[i] = `failed in try 1: "` + cause + `"`
	}
	standard.await(t, causes...)
	stop(uint64(len(causes)))
}
