package bk

// #include <bk.h>
// #include <stdlib.h>
import "C"

import (
	"strings"
	"time"
	"unsafe"
)

// A Header is a named value that accompanies a message. The value may contain any bytes.
type Header struct {
	Name, Value string
}

// Headers are the headers of a message, in their order. Names are case-sensitive, and may
// repeat.
type Headers []Header

// Get returns the value of the first header with that name, or "" if there is none.
func (h Headers) Get(name string) string {
	for _, header := range h {
		if header.Name == name {
			return header.Value
		}
	}
	return ""
}

// A Message is a message of a topic with its details. Later versions may add fields.
type Message struct {
	Data    []byte
	Headers Headers

	// A publisher may set one of these two fields.
	Delay time.Duration // The message joins the topic after this time.
	At    time.Time     // The message joins the topic at this time.

	// The fields below describe a received message. Publishing ignores them.
	Topic   string
	Region  string    // Where it was published; empty if that is unknown.
	Time    time.Time // When it was published; the zero value if that is unknown.
	ID      uint64    // It is unique only within the topic.
	Tries   int       // The number of this delivery or try, from 1.
	Receipt uint64    // The argument of Subscription.Acknowledge; 0 for a job.
	FirstID uint64    // It equals ID, except that a requeued job keeps its first value.
}

// milliseconds rounds a delay up, so that nothing happens early. A negative delay counts
// as 0, as in the package time.
func milliseconds(d time.Duration) C.int64_t {
	if d <= 0 {
		return 0
	}
	return C.int64_t((d-1)/time.Millisecond + 1)
}

func timeOf(ms C.int64_t) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(ms))
}

func newMessage(data []byte, id C.uint64_t, ms C.int64_t, details *C.struct_bk_details) Message {
	m := Message{
		Data:   data,
		Topic:  C.GoString(details.topic),
		Region: C.GoString(details.region),
		Time:   timeOf(ms),
		ID:     uint64(id),
		Tries:  int(details.tries),
	}
	m.FirstID = m.ID
	if details.first_id != 0 {
		m.FirstID = uint64(details.first_id)
	}
	for _, h := range unsafe.Slice(details.headers, details.header_count) {
		m.Headers = append(m.Headers, Header{C.GoString(h.name), C.GoStringN((*C.char)(h.value), C.int(h.size))})
	}
	return m
}

// withC calls use with a copy of the message. Its contents are in C's memory, because cgo
// does not pass a struct that points to Go's memory.
func (m *Message) withC(use func(*C.struct_bk_message) error) error {
	arraySize := len(m.Headers) * C.sizeof_struct_bk_header
	size := arraySize + len(m.Data) + 1
	for _, h := range m.Headers {
		if strings.ContainsRune(h.Name, 0) {
			return invalid("the name of a header contains a NUL byte")
		}
		size += len(h.Name) + 1 + len(h.Value)
	}
	memory := C.calloc(1, C.size_t(size))
	if memory == nil {
		return &Error{Result: ErrSystem, Text: "out of memory"}
	}
	defer C.free(memory)

	c := C.struct_bk_message{
		headers:      (*C.struct_bk_header)(memory),
		header_count: C.size_t(len(m.Headers)),
		delay_ms:     milliseconds(m.Delay),
	}
	headers, rest := unsafe.Slice(c.headers, c.header_count), unsafe.Slice((*byte)(memory), size)[arraySize:]
	for i, h := range m.Headers {
		headers[i].name = (*C.char)(unsafe.Pointer(&rest[0]))
		rest = rest[copy(rest, h.Name)+1:]
		headers[i].value, headers[i].size = unsafe.Pointer(&rest[0]), C.size_t(len(h.Value))
		rest = rest[copy(rest, h.Value):]
	}
	c.data, c.size = unsafe.Pointer(&rest[0]), C.size_t(copy(rest, m.Data))
	if !m.At.IsZero() {
		// libbk takes 0 for no time at all.
		if c.at_ms = C.int64_t(m.At.Add(time.Millisecond - 1).UnixMilli()); c.at_ms < 1 {
			c.at_ms = 1
		}
	}
	return use(&c)
}
