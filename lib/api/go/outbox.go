package bk

// #include <bk.h>
import "C"

import "context"

// A startFunc passes a message to libbk, and gets its ticket.
type startFunc func(topic *C.char, ticket *C.uint64_t) C.int

type outcome struct {
	id  uint64
	err *Error
}

// An outbox passes the outcome of each published message to the goroutine that waits for it.
type outbox struct {
	handle
	pointer *C.struct_bk_connection
	waiting map[C.uint64_t]chan outcome // The key is a ticket. The mutex protects the map.
}

func (o *outbox) open(pointer *C.struct_bk_connection) error {
	o.pointer, o.waiting = pointer, map[C.uint64_t]chan outcome{}
	return o.watch(func(fd *C.int) C.int { return C.bk_publish_fd(pointer, fd) }, o.collect)
}

func (o *outbox) collect() {
	var ticket, id C.uint64_t
	for {
		err := check(func() C.int { return C.bk_publish_outcome(o.pointer, &ticket, &id) })
		if ticket == 0 {
			return
		}
		o.waiting[ticket] <- outcome{uint64(id), err}
		delete(o.waiting, ticket)
	}
}

func (o *outbox) start(topic *C.char, call startFunc, done chan outcome) (C.uint64_t, *Error) {
	var ticket C.uint64_t
	o.mutex.Lock()
	defer o.mutex.Unlock()
	err := check(func() C.int { return call(topic, &ticket) })
	if err == nil {
		o.waiting[ticket] = done
	}
	return ticket, err
}

func (o *outbox) publish(ctx context.Context, topic *C.char, call startFunc) (uint64, error) {
	if ctx.Err() != nil {
		return 0, wrap(ErrNotStored, ctx.Err())
	}
	done := make(chan outcome, 1)
	ticket, err := o.start(topic, call, done)
	if err != nil {
		return 0, err
	}
	var result outcome
	select {
	case result = <-done:
	case <-ctx.Done():
		o.mutex.Lock() // Many goroutines must not wait in C, with a thread each.
		C.bk_publish_cancel(o.pointer, ticket)
		o.mutex.Unlock()
		result = <-done
	}
	if result.err == nil {
		return result.id, nil
	}
	result.err.cause = ctx.Err()
	return 0, result.err
}
