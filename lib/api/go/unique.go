package bk

// #include <bk.h>
// #include <stdlib.h>
import "C"

import (
	"context"
	"strings"
	"unsafe"
)

// PublishUnique is like PublishMessage, but makes a repeated call harmless. Within ten minutes
// of the topic's first message with the id unique, it stores nothing, and returns the id of
// that message.
func (c *Conn) PublishUnique(ctx context.Context, topic, unique string, message Message) (id uint64, err error) {
	if strings.ContainsRune(unique, 0) {
		return 0, invalid("the unique id contains a NUL byte")
	}
	text := C.CString(unique)
	defer C.free(unsafe.Pointer(text))
	err = message.withC(func(m *C.struct_bk_message) error {
		id, err = c.publish(ctx, topic, func(topic *C.char, ticket *C.uint64_t) C.int {
			return C.bk_publish_unique_start(c.pointer, topic, text, m, ticket)
		})
		return err
	})
	return id, err
}
