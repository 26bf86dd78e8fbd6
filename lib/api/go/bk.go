// Package bk writes and reads replicated logs and topics through libbk. The manual page
// libbk(3) describes the guarantees and the settings.
//
// Any goroutine may call any method, also while another one closes the handle. Settings
// are lines of a configuration file, such as "ack-quorum 2".
package bk

// #cgo pkg-config: bk
// #include <bk.h>
import "C"

import (
	"context"
	"io"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// Flags modify how a handle is opened. Each method lists those that it accepts.
type Flags uint

const (
	Fence   Flags = C.BK_FENCE    // Take over from a client that is still running.
	Recover Flags = C.BK_RECOVER  // First fence the ledger's writer, and close it.
	Follow  Flags = C.BK_FOLLOW   // At the end, wait for new entries.
	FromEnd Flags = C.BK_FROM_END // Skip the entries that exist already.
	Pattern Flags = C.BK_PATTERN  // The topic is a shell pattern, such as "orders.*".
)

// maxBlocking limits the threads that the calls of one method of a connection occupy.
const maxBlocking = 32

// A Conn is a connection to a cluster.
type Conn struct {
	pointer *C.struct_bk_connection
	outbox  outbox
	calls   sync.WaitGroup
	mutex   sync.Mutex // It protects the fields below.
	closed  bool
	slots   map[string]chan struct{} // The key is the name of a method.
}

// cString returns a C string in Go's memory, which libbk does not retain.
func cString(text string) *C.char {
	return (*C.char)(unsafe.Pointer(&[]byte(text + "\x00")[0]))
}

func cStrings(texts ...string) ([]*C.char, error) {
	result := make([]*C.char, len(texts))
	for i, text := range texts {
		if strings.ContainsRune(text, 0) {
			return nil, invalid("a name or setting contains a NUL byte")
		}
		result[i] = cString(text)
	}
	return result, nil
}

func join(settings []string) string {
	return strings.Join(settings, "\n")
}

// Connect connects to the cluster that the tools would use, or that the settings name.
func Connect(ctx context.Context, settings ...string) (*Conn, error) {
	s, err := cStrings(join(settings))
	if err != nil {
		return nil, err
	}
	if err = useDefaultLogger(); err != nil {
		return nil, err
	}
	var pointer *C.struct_bk_connection
	if err = block(ctx, func() C.int { return C.bk_connect(s[0], &pointer) }); err != nil {
		return nil, err
	}
	c := &Conn{slots: map[string]chan struct{}{}, pointer: pointer}
	if err = c.outbox.open(pointer); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close waits for the connection's calls to return, and closes it. The handles that were
// opened on it stay usable.
func (c *Conn) Close() error {
	c.mutex.Lock()
	wasClosed := c.closed
	c.closed = true
	c.mutex.Unlock()
	if wasClosed {
		return ErrClosed
	}
	c.calls.Wait()
	c.outbox.stop()
	C.bk_disconnect(c.pointer)
	flushWarnings()
	return nil
}

// enter adds a call to c.calls, unless the connection is closed.
func (c *Conn) enter() bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if !c.closed {
		c.calls.Add(1)
	}
	return !c.closed
}

func (c *Conn) slotsOf(method string) chan struct{} {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.slots[method] == nil {
		c.slots[method] = make(chan struct{}, maxBlocking)
	}
	return c.slots[method]
}

// do makes a blocking call on the connection, and passes it the texts as C strings.
func (c *Conn) do(ctx context.Context, method string, call func([]*C.char) C.int, texts ...string) error {
	s, err := cStrings(texts...)
	if err != nil {
		return err
	}
	// The calls ahead of this one began earlier, so they also time out earlier.
	began, slots := time.Now(), c.slotsOf(method)
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done(): // The call returns at once, with the result that suits it.
	}
	if !c.enter() {
		return ErrClosed
	}
	defer c.calls.Done()
	return block(ctx, func() C.int {
		C.bk_deduct_wait(C.int(time.Since(began).Milliseconds()))
		defer C.bk_deduct_wait(0)
		return call(s)
	})
}

// CreateLedger creates a ledger, becomes its only writer, and also returns its id.
func (c *Conn) CreateLedger(ctx context.Context, settings ...string) (*Appender, int64, error) {
	var pointer *C.struct_bk_appender
	var ledger C.int64_t
	err := c.do(ctx, "CreateLedger", func(s []*C.char) C.int {
		return C.bk_create_ledger(c.pointer, s[0], &ledger, &pointer)
	}, join(settings))
	a, err := newAppender(ctx, pointer, err)
	return a, int64(ledger), err
}

// ReadLedger reads a ledger from the entry first. Flags: Recover, Follow, FromEnd.
func (c *Conn) ReadLedger(ctx context.Context, ledger, first int64, flags Flags, settings ...string) (*Stream, error) {
	var pointer *C.struct_bk_stream
	err := c.do(ctx, "ReadLedger", func(s []*C.char) C.int {
		return C.bk_read_ledger(c.pointer, C.int64_t(ledger), C.int64_t(first), C.uint(flags), s[0], &pointer)
	}, join(settings))
	return newStream(pointer, err)
}

// LastEntry returns the last confirmed entry of a ledger, or -1 if there is none. If the
// ledger is open, it also returns ErrUnconfirmed. Flag: Recover.
func (c *Conn) LastEntry(ctx context.Context, ledger int64, flags Flags, settings ...string) (int64, error) {
	var entry C.int64_t
	err := c.do(ctx, "LastEntry", func(s []*C.char) C.int {
		return C.bk_last_entry(c.pointer, C.int64_t(ledger), C.uint(flags), s[0], &entry)
	}, join(settings))
	return int64(entry), err
}

// DeleteLedger deletes a ledger that belongs to no named log and no hub.
func (c *Conn) DeleteLedger(ctx context.Context, ledger int64) error {
	return c.do(ctx, "DeleteLedger", func([]*C.char) C.int { return C.bk_delete_ledger(c.pointer, C.int64_t(ledger)) })
}

// WriteLog becomes the only writer of a log, which it creates if necessary. On success,
// the previous writer is fenced, and all its entries can be read. Flag: Fence.
func (c *Conn) WriteLog(ctx context.Context, name string, flags Flags, settings ...string) (*Appender, error) {
	var pointer *C.struct_bk_appender
	err := c.do(ctx, "WriteLog", func(s []*C.char) C.int {
		return C.bk_write_log(c.pointer, s[0], C.uint(flags), s[1], &pointer)
	}, name, join(settings))
	return newAppender(ctx, pointer, err)
}

// ReadLog reads a log from a position, or from its oldest entry if that is nil. Flags:
// Follow, FromEnd. The settings Since and Last select entries by time and by count.
func (c *Conn) ReadLog(ctx context.Context, name string, from *Position, flags Flags, settings ...string) (*Stream, error) {
	var pointer *C.struct_bk_stream
	var start *C.struct_bk_position
	if from != nil {
		start = from.toC()
	}
	err := c.do(ctx, "ReadLog", func(s []*C.char) C.int {
		return C.bk_read_log(c.pointer, s[0], start, C.uint(flags), s[1], &pointer)
	}, name, join(settings))
	return newStream(pointer, err)
}

// ListLogs returns the sorted names of the logs that match a shell pattern. "*" matches all.
func (c *Conn) ListLogs(ctx context.Context, pattern string) ([]string, error) {
	var pointer *C.struct_bk_stream
	err := c.do(ctx, "ListLogs", func(s []*C.char) C.int { return C.bk_list_logs(c.pointer, s[0], &pointer) }, pattern)
	stream, err := newStream(pointer, err)
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	var names []string
	for {
		item, err := stream.Next(ctx)
		if err == io.EOF {
			return names, nil
		} else if err != nil {
			return nil, err
		}
		names = append(names, string(item.Data))
	}
}

// TruncateLog deletes the ledgers of a log that precede the ledger of before.
func (c *Conn) TruncateLog(ctx context.Context, name string, before Position) error {
	return c.do(ctx, "TruncateLog", func(s []*C.char) C.int { return C.bk_truncate_log(c.pointer, s[0], before.toC()) }, name)
}

// DeleteLog deletes a log that has no writer.
func (c *Conn) DeleteLog(ctx context.Context, name string) error {
	return c.do(ctx, "DeleteLog", func(s []*C.char) C.int { return C.bk_delete_log(c.pointer, s[0]) }, name)
}

// Publish publishes a message, waits until it is durable, and returns its id. Its errors
// are those of Appender.Append. It occupies no thread while it waits.
func (c *Conn) Publish(ctx context.Context, topic string, data []byte) (uint64, error) {
	body, size := addressable(data)
	return c.publish(ctx, topic, func(topic *C.char, ticket *C.uint64_t) C.int {
		return C.bk_publish_start(c.pointer, topic, unsafe.Pointer(&body[0]), size, ticket)
	})
}

// PublishMessage is like Publish, for a message with headers or a delay. The id of a
// delayed message is the one that "hub-pub --cancel" takes.
func (c *Conn) PublishMessage(ctx context.Context, topic string, message Message) (id uint64, err error) {
	err = message.withC(func(m *C.struct_bk_message) error {
		id, err = c.publish(ctx, topic, func(topic *C.char, ticket *C.uint64_t) C.int {
			return C.bk_publish_message_start(c.pointer, topic, m, ticket)
		})
		return err
	})
	return id, err
}

func (c *Conn) publish(ctx context.Context, topic string, call startFunc) (uint64, error) {
	s, err := cStrings(topic)
	if err != nil {
		return 0, err
	}
	if !c.enter() {
		return 0, ErrClosed
	}
	defer c.calls.Done()
	return c.outbox.publish(ctx, s[0], call)
}

// WriteTopic opens an appender that publishes to a topic, and reports no positions.
func (c *Conn) WriteTopic(ctx context.Context, topic string, settings ...string) (*Appender, error) {
	var pointer *C.struct_bk_appender
	err := c.do(ctx, "WriteTopic", func(s []*C.char) C.int {
		return C.bk_write_topic(c.pointer, s[0], s[1], &pointer)
	}, topic, join(settings))
	return newAppender(ctx, pointer, err)
}

// Subscribe attaches to a durable subscription, which it creates if necessary. A new
// subscription starts at the end of the topic, unless it has the setting FromStart or Since.
// Flags: Fence, Pattern.
func (c *Conn) Subscribe(ctx context.Context, topic, subscriber string, flags Flags, settings ...string) (*Subscription, error) {
	var pointer *C.struct_bk_subscription
	err := c.do(ctx, "Subscribe", func(s []*C.char) C.int {
		return C.bk_subscribe(c.pointer, s[0], s[1], C.uint(flags), s[2], &pointer)
	}, topic, subscriber, join(settings))
	return newSubscription(ctx, pointer, err)
}

// Unsubscribe deletes a subscription.
func (c *Conn) Unsubscribe(ctx context.Context, topic, subscriber string) error {
	return c.do(ctx, "Unsubscribe", func(s []*C.char) C.int { return C.bk_unsubscribe(c.pointer, s[0], s[1]) }, topic, subscriber)
}

// UnsubscribePattern deletes a pattern, and the subscriber's subscriptions to its topics.
func (c *Conn) UnsubscribePattern(ctx context.Context, pattern, subscriber string) error {
	return c.do(ctx, "UnsubscribePattern", func(s []*C.char) C.int {
		return C.bk_unsubscribe_pattern(c.pointer, s[0], s[1])
	}, pattern, subscriber)
}

// Lag counts the unacknowledged messages of a subscription, without disturbing its clients.
// Flag: Pattern, which gives the sum for all topics.
func (c *Conn) Lag(ctx context.Context, topic, subscriber string, flags Flags) (uint64, error) {
	var lag C.uint64_t
	err := c.do(ctx, "Lag", func(s []*C.char) C.int {
		return C.bk_lag(c.pointer, s[0], s[1], C.uint(flags), &lag)
	}, topic, subscriber)
	return uint64(lag), err
}
