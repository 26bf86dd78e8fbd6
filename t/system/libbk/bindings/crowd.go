package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"
	"sync"
	"time"

	"bk.example/bk"
)

// crowd makes many calls at once to a hub that does not respond. If the wait for a slot
// did not count towards the timeout, they would outlast the test's time limit.
func crowd(hub string) {
	const calls = 3200
	warned := make(chan struct{})
	var once sync.Once
	expect(bk.SetLogger(func(line string) {
		if strings.Contains(line, "hub") {
			once.Do(func() { close(warned) })
		}
	}), nil)
	hasty := must(bk.Connect(forever, "hub "+hub, "timeout 3s"))
	patient := must(bk.Connect(forever, "hub "+hub, "timeout 1h"))
	ctx, cancel := context.WithCancel(forever)
	var all sync.WaitGroup
	for i := range calls {
		name := fmt.Sprint(i)
		all.Go(func() {
			if _, err := hasty.Publish(forever, "topic", nil); !errors.Is(err, bk.ErrUnknown) {
				expect(err, bk.ErrNotStored)
			}
		})
		all.Go(func() { expect(errorOf(hasty.Subscribe(forever, "topic", name, 0)), bk.ErrUnavailable) })
		all.Go(func() { expect(errorOf(patient.Publish(ctx, "topic", nil)), context.Canceled) })
		if i < 40 {
			all.Go(func() { expect(patient.Unsubscribe(ctx, "topic", name), context.Canceled) })
		}
	}
	<-warned
	expect(patient.DeleteLog(forever, "unrelated"), bk.ErrNotFound)
	cancel()
	all.Wait()
}

// fillWindow checks that the error of Next names a full window.
func fillWindow(c *bk.Conn) {
	s := must(c.Subscribe(forever, "narrow", "me", 0, "window 1"))
	must(c.Publish(forever, "narrow", nil))
	must(s.Next(forever))
	// A context that has ended before the call gives no cause.
	for wait := 10 * time.Millisecond; wait < time.Minute; wait *= 2 {
		ctx, cancel := context.WithTimeout(forever, wait)
		_, err := s.Next(ctx)
		cancel()
		if strings.Contains(err.Error(), "window of 1 ") {
			expect(s.Close(forever), nil)
			return
		}
	}
	log.Panic("the error does not name the window")
}
