package bk

// #include <bk.h>
import "C"

import (
	"context"
	"errors"
	"io"
	"time"
)

// An Item is an entry or a message.
type Item struct {
	Data     []byte
	Time     time.Time // When it was written; the zero value if that is unknown.
	Position Position  // For a message, both fields are -1.
	ID       uint64    // For an entry, it is 0.
}

func itemOf(c *C.struct_bk_item) Item {
	return Item{C.GoBytes(c.data, C.int(c.size)), timeOf(c.time_ms), positionOf(c.position), uint64(c.id)}
}

func messageOf(c *C.struct_bk_item) Message {
	m := newMessage(C.GoBytes(c.data, C.int(c.size)), c.id, c.time_ms, c.details)
	m.Receipt = uint64(c.receipt)
	return m
}

// next waits until take provides an item, and copies that with convert.
func next[T any](ctx context.Context, h *handle, take func(**C.struct_bk_item) C.int, convert func(*C.struct_bk_item) T) (T, error) {
	var item T
	if ctx.Err() != nil {
		return item, wrap(ErrInterrupted, ctx.Err())
	}
	err := h.poll(ctx, ErrInterrupted, func() C.int {
		var c *C.struct_bk_item
		result := take(&c)
		if result == C.BK_OK {
			item = convert(c)
		}
		return result
	})
	if errors.Is(err, Result(C.BK_END)) {
		err = io.EOF
	}
	return item, err
}

// A Stream reads a ledger or a named log in order.
type Stream struct {
	handle
	pointer *C.struct_bk_stream
}

// Next returns the next entry, or io.EOF at the end. Reading may continue after ErrLost
// and after ctx has ended; any other error is final.
func (s *Stream) Next(ctx context.Context) (Item, error) {
	return next(ctx, &s.handle, func(item **C.struct_bk_item) C.int { return C.bk_read(s.pointer, 0, item) }, itemOf)
}

// Close frees the stream, and ends a call of Next that is waiting.
func (s *Stream) Close() error {
	return s.close(context.Background(), func() C.int {
		C.bk_stream_close(s.pointer)
		return C.BK_OK
	})
}

// newStream wraps the stream from a call that has had the result err.
func newStream(pointer *C.struct_bk_stream, err error) (*Stream, error) {
	if err != nil {
		return nil, err
	}
	s := &Stream{pointer: pointer}
	if err = s.watch(func(fd *C.int) C.int { return C.bk_stream_fd(s.pointer, fd) }, nil); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// A Subscription receives the messages of a topic, or of the topics that match a pattern.
type Subscription struct {
	handle
	pointer *C.struct_bk_subscription
}

// Next waits for the next message. Its errors are those of Stream.Next.
func (s *Subscription) Next(ctx context.Context) (Item, error) {
	return next(ctx, &s.handle, s.take, itemOf)
}

// Receive is like Next, but also returns the message's topic, headers and other details.
func (s *Subscription) Receive(ctx context.Context) (Message, error) {
	return next(ctx, &s.handle, s.take, messageOf)
}

func (s *Subscription) take(item **C.struct_bk_item) C.int {
	return C.bk_receive(s.pointer, 0, item)
}

// Acknowledge acknowledges the messages up to and including the one with that receipt,
// without waiting. The others are delivered again to the subscription's next client.
// Without the flag Pattern, a message's receipt equals its id.
func (s *Subscription) Acknowledge(receipt uint64) error {
	return s.poll(context.Background(), ErrInvalid, func() C.int {
		return C.bk_acknowledge(s.pointer, C.uint64_t(receipt))
	})
}

// Close waits until the acknowledgements are stored, and frees the handle, whatever the
// result. The topic keeps new messages for the subscription.
func (s *Subscription) Close(ctx context.Context) error {
	return s.close(ctx, func() C.int { return C.bk_subscription_close(s.pointer) })
}

// newSubscription wraps the subscription from a call that has had the result err.
func newSubscription(ctx context.Context, pointer *C.struct_bk_subscription, err error) (*Subscription, error) {
	if err != nil {
		return nil, err
	}
	s := &Subscription{pointer: pointer}
	if err = s.watch(func(fd *C.int) C.int { return C.bk_subscription_fd(pointer, fd) }, nil); err != nil {
		s.Close(ctx)
		return nil, err
	}
	return s, nil
}
