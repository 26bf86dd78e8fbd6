package bk

// #include <bk.h>
import "C"

import (
	"context"
	"unsafe"
)

// A Position identifies an entry. Ledger ids need not ascend within a log.
type Position struct {
	Ledger, Entry int64
}

// Next returns the position from which reading continues after the entry at p.
func (p Position) Next() Position {
	return Position{p.Ledger, p.Entry + 1}
}

func (p Position) toC() *C.struct_bk_position {
	return &C.struct_bk_position{C.int64_t(p.Ledger), C.int64_t(p.Entry)}
}

func positionOf(p C.struct_bk_position) Position {
	return Position{int64(p.ledger), int64(p.entry)}
}

// A Ticket is the number of a submitted entry. Entries become durable in this order.
type Ticket uint64

// An Appender writes to a ledger, a named log or a topic. Goroutines that append at the
// same time share a disk sync, and occupy no threads while they wait.
type Appender struct {
	handle
	pointer *C.struct_bk_appender
}

// addressable returns a slice that has a first element, and the length of data. A call of
// libbk must spell out &slice[0]. Otherwise cgo checks the whole object that contains the
// data, and panics if that has a pointer.
func addressable(data []byte) ([]byte, C.size_t) {
	if len(data) == 0 {
		return []byte{0}, 0
	}
	return data, C.size_t(len(data))
}

// Append appends an entry, and waits until it is durable. If ctx ends first, the error is
// ErrNotStored or ErrUnknown, and the appender stays usable.
func (a *Appender) Append(ctx context.Context, data []byte) (Position, error) {
	ticket, err := a.Submit(ctx, data)
	if err != nil {
		return Position{}, err
	}
	return a.Wait(ctx, ticket)
}

// Submit copies an entry into the appender's queue, and waits only if that is full. If ctx
// ends first, the error is ErrNotStored.
func (a *Appender) Submit(ctx context.Context, data []byte) (Ticket, error) {
	body, size := addressable(data)
	return a.submit(ctx, func(ticket *C.uint64_t) C.int {
		return C.bk_submit(a.pointer, unsafe.Pointer(&body[0]), size, 0, ticket)
	})
}

// SubmitMessage is like Submit, for a message with headers or a delay. Only the appender of
// a topic accepts those.
func (a *Appender) SubmitMessage(ctx context.Context, message Message) (ticket Ticket, err error) {
	err = message.withC(func(m *C.struct_bk_message) error {
		ticket, err = a.submit(ctx, func(t *C.uint64_t) C.int { return C.bk_submit_message(a.pointer, m, 0, t) })
		return err
	})
	return ticket, err
}

// AppendMessage is like SubmitMessage, but waits as Append does.
func (a *Appender) AppendMessage(ctx context.Context, message Message) error {
	ticket, err := a.SubmitMessage(ctx, message)
	if err == nil {
		_, err = a.Wait(ctx, ticket)
	}
	return err
}

func (a *Appender) submit(ctx context.Context, call func(ticket *C.uint64_t) C.int) (Ticket, error) {
	if ctx.Err() != nil {
		return 0, wrap(ErrNotStored, ctx.Err())
	}
	var ticket C.uint64_t
	err := a.poll(ctx, ErrNotStored, func() C.int { return call(&ticket) })
	return Ticket(ticket), err
}

// Wait waits until a submitted entry is durable. If ctx ends first, the error is
// ErrUnknown, and Wait may be called again.
func (a *Appender) Wait(ctx context.Context, ticket Ticket) (Position, error) {
	var at C.struct_bk_position
	err := a.poll(ctx, ErrUnknown, func() C.int {
		return C.bk_wait(a.pointer, C.uint64_t(ticket), 0, &at)
	})
	return positionOf(at), err
}

// Close waits for all submitted entries, closes the ledger and releases the log. It frees
// the appender, whatever the result.
func (a *Appender) Close(ctx context.Context) error {
	return a.close(ctx, func() C.int { return C.bk_appender_close(a.pointer) })
}

// newAppender wraps the appender from a call that has had the result err.
func newAppender(ctx context.Context, pointer *C.struct_bk_appender, err error) (*Appender, error) {
	if err != nil {
		return nil, err
	}
	a := &Appender{pointer: pointer}
	err = a.watch(func(fd *C.int) C.int { return C.bk_appender_fd(a.pointer, fd) },
		func() { C.bk_durable(a.pointer, nil) })
	if err != nil {
		a.Close(ctx)
		return nil, err
	}
	return a, nil
}
