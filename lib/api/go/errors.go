package bk

// #include <bk.h>
import "C"

import (
	"errors"
	"runtime"
)

// A Result is a result of libbk other than success. Test for one with errors.Is.
type Result int

// The results are described in libbk(3).
const (
	ErrUnconfirmed Result = C.BK_UNCONFIRMED // A recovery may find further entries.
	ErrNotStored   Result = C.BK_NOT_STORED  // The entry will never be stored.
	ErrUnknown     Result = C.BK_UNKNOWN     // The entry may or may not be stored.
	ErrFenced      Result = C.BK_FENCED      // Another client has taken over.
	ErrNotFound    Result = C.BK_NOT_FOUND
	ErrTruncated   Result = C.BK_TRUNCATED
	ErrBusy        Result = C.BK_BUSY
	ErrDenied      Result = C.BK_DENIED
	ErrUnavailable Result = C.BK_UNAVAILABLE
	ErrDamaged     Result = C.BK_DAMAGED
	ErrInvalid     Result = C.BK_INVALID
	ErrSystem      Result = C.BK_SYSTEM
	ErrLost        Result = C.BK_LOST        // Reading may continue after the gap.
	ErrInterrupted Result = C.BK_INTERRUPTED // The context has ended the call.
	ErrStale       Result = C.BK_STALE       // The job can no longer be answered.
)

// ErrClosed means that the handle was closed before or during the call.
var ErrClosed = errors.New("bk: the handle is closed")

// ErrOverdue means that Work has ended because too many handlers ignore their time limit.
// Go cannot stop them, so the program should exit.
var ErrOverdue = errors.New("bk: too many handlers are overdue")

func (r Result) Error() string {
	return C.GoString(C.bk_strerror(C.int(r)))
}

// An Error describes a failed call. If a context has ended the call, errors.Is finds
// both the result and the error of the context.
type Error struct {
	Result Result
	Text   string
	cause  error
}

func (e *Error) Error() string        { return "bk: " + e.Text }
func (e *Error) Is(target error) bool { return target == e.Result }
func (e *Error) Unwrap() error        { return e.cause }

// wrap returns the error of a call that has stopped waiting because of cause.
func wrap(result Result, cause error) error {
	return &Error{result, result.Error() + ": " + cause.Error(), cause}
}

func invalid(text string) error {
	return &Error{Result: ErrInvalid, Text: text}
}

// check makes a call and converts its result. It stays on one thread meanwhile,
// because libbk keeps its error text per thread.
func check(call func() C.int) *Error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if result := call(); result != C.BK_OK {
		return &Error{Result: Result(result), Text: C.GoString(C.bk_error())}
	}
	return nil
}
