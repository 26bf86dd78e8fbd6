// This program uses the Go module during an outage, which library-packages.bats
// causes. Its argument is a cluster that does not respond, or "crowd" and such a hub.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"runtime/pprof"
	"sync"
	"time"

	"bk.example/bk"
)

const goroutines, entriesEach = 200, 20

var forever = context.Background()

func expect(err error, wanted ...error) {
	for _, target := range wanted {
		if !errors.Is(err, target) {
			log.Panicf("expected %v, got %v", target, err)
		}
	}
}

func must[T any](value T, err error) T {
	expect(err, nil)
	return value
}

func errorOf[T any](_ T, err error) error {
	return err
}

func pauseAt(step string) {
	fmt.Println(step)
	fmt.Scanln()
}

// briefly makes a call that only its context can end.
func briefly(result bk.Result, call func(context.Context) error) {
	ctx, cancel := context.WithTimeout(forever, 100*time.Millisecond)
	defer cancel()
	expect(call(ctx), result, context.DeadlineExceeded)
}

// appendConcurrently appends from many goroutines, and returns when each one is waiting.
func appendConcurrently(a *bk.Appender, finished *sync.WaitGroup) {
	var submitted sync.WaitGroup
	submitted.Add(goroutines)
	finished.Add(goroutines)
	for range goroutines {
		go func() {
			defer finished.Done()
			ticket := must(a.Submit(forever, make([]byte, 1000)))
			submitted.Done()
			must(a.Wait(forever, ticket))
			// These entries are large, so that they fill the appender's queue.
			for n := 1; n < entriesEach; n++ {
				must(a.Append(forever, make([]byte, 20000)))
			}
		}()
	}
	submitted.Wait()
}

// sendField sends data from an object that also contains a pointer, which cgo rejects
// unless it knows the bounds of the data.
func sendField(c *bk.Conn) {
	record := &struct {
		name *string
		data [8]byte
	}{name: new(string)}
	a := must(c.WriteLog(forever, "fields", 0))
	must(a.Append(forever, record.data[:]))
	must(a.Append(forever, nil))
	expect(a.Close(forever), nil)
	expect(must(c.Subscribe(forever, "fields", "me", 0)).Close(forever), nil)
	must(c.Publish(forever, "fields", record.data[:]))
	must(c.Publish(forever, "fields", nil))
}

func main() {
	log.SetOutput(os.Stdout)
	if os.Args[1] == "crowd" {
		crowd(os.Args[2])
		return
	}
	c := must(bk.Connect(forever, "timeout 1h"))
	a, closing := must(c.WriteLog(forever, "log", 0)), must(c.WriteLog(forever, "closing", 0))
	stream := must(c.ReadLog(forever, "log", nil, bk.Follow))
	subscription := must(c.Subscribe(forever, "topic", "me", 0))
	expect(errorOf(c.WriteLog(forever, "log", 0)), bk.ErrBusy)
	expect(errorOf(c.ReadLog(forever, "nul\x00byte", nil, 0)), bk.ErrInvalid)
	expect(c.DeleteLog(forever, "missing"), bk.ErrNotFound)
	sendField(c)
	fillWindow(c)
	pauseAt("ready")

	var finished sync.WaitGroup
	appendConcurrently(a, &finished)
	ended, cancel := context.WithCancel(forever)
	cancel()
	expect(errorOf(a.Append(ended, nil)), bk.ErrNotStored, context.Canceled)
	expect(errorOf(c.Publish(ended, "topic", nil)), bk.ErrNotStored, context.Canceled)
	ticket := must(closing.Submit(forever, nil))
	briefly(bk.ErrUnknown, func(ctx context.Context) error { return errorOf(closing.Wait(ctx, ticket)) })
	briefly(bk.ErrUnknown, closing.Close)
	briefly(bk.ErrInterrupted, func(ctx context.Context) error { return errorOf(stream.Next(ctx)) })
	briefly(bk.ErrInterrupted, func(ctx context.Context) error { return errorOf(subscription.Next(ctx)) })
	briefly(bk.ErrInterrupted, func(ctx context.Context) error { return errorOf(c.WriteLog(ctx, "new", 0)) })
	briefly(bk.ErrInterrupted, func(ctx context.Context) error {
		return errorOf(bk.Connect(ctx, "cluster "+os.Args[1], "timeout 1h"))
	})
	pauseAt("interrupted")

	finished.Wait()
	expect(a.Close(forever), nil)
	for range goroutines * entriesEach {
		must(stream.Next(forever))
	}
	if threads := pprof.Lookup("threadcreate").Count(); threads > goroutines/4 {
		log.Panicf("the program has created %d threads", threads)
	}
	go stream.Close()
	expect(errorOf(stream.Next(forever)), bk.ErrClosed)
	expect(subscription.Close(forever), nil)
	expect(c.Close(), nil)
	expect(c.DeleteLog(forever, "log"), bk.ErrClosed)
}
