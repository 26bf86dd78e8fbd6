package bk

// #include <bk.h>
import "C"

import (
	"log"
	"os"
	"sync"
	"syscall"
	"time"
)

// No warning begins with this byte.
const flushMarker = 0

// The warnings arrive through a socket, so that a slow logger stalls no connection.
var logging struct {
	sync.Mutex
	logger  func(line string)
	chosen  bool // The program has called SetLogger.
	started bool
	socket  int             // The descriptor to which libbk writes.
	flushes []chan struct{} // There is one for each flushMarker in the socket.
	calling sync.Mutex      // It is held during each call of the logger.
}

// SetLogger passes the warnings of all connections to logger, for example about an outage,
// a stored filter or a failed job. With nil, they are discarded. The logger runs on the
// package's goroutines, one call at a time, and may use this package.
//
// By default, the warnings go to the standard logger of the package log.
func SetLogger(logger func(line string)) error {
	logging.Lock()
	defer logging.Unlock()
	logging.chosen = true
	return setLogger(logger)
}

// useDefaultLogger makes failed jobs and dropped messages visible, since no call fails for them.
func useDefaultLogger() error {
	logging.Lock()
	defer logging.Unlock()
	if logging.chosen {
		return nil
	}
	return setLogger(func(line string) { log.Print("bk: ", line) })
}

// The caller of setLogger holds the lock.
func setLogger(logger func(line string)) error {
	if !logging.started && logger != nil {
		const kind = syscall.SOCK_SEQPACKET | syscall.SOCK_CLOEXEC | syscall.SOCK_NONBLOCK
		pair, err := syscall.Socketpair(syscall.AF_UNIX, kind, 0)
		if err != nil {
			return wrap(ErrSystem, err)
		}
		C.bk_set_log_socket(C.int(pair[1]))
		go forwardWarnings(os.NewFile(uintptr(pair[0]), "bk"))
		logging.started, logging.socket = true, pair[1]
	}
	logging.logger = logger
	return nil
}

func forwardWarnings(socket *os.File) {
	line := make([]byte, 4096)
	for n, err := socket.Read(line); err == nil; n, err = socket.Read(line) {
		if line[0] != flushMarker {
			warn(string(line[:n]))
			continue
		}
		logging.Lock()
		close(logging.flushes[0])
		logging.flushes = logging.flushes[1:]
		logging.Unlock()
	}
}

// flushWarnings lets the logger receive the pending warnings before the program exits. The
// wait has a limit, because the logger may be blocked, or may be the caller.
func flushWarnings() {
	flushed := make(chan struct{})
	logging.Lock()
	if logging.started && syscall.Sendmsg(logging.socket, []byte{flushMarker}, nil, nil, 0) == nil {
		logging.flushes = append(logging.flushes, flushed)
	} else {
		close(flushed)
	}
	logging.Unlock()
	select {
	case <-flushed:
	case <-time.After(time.Second):
	}
}

const stacksPerMinute = 10

// A stackLimit keeps a stream of panics from flooding the logger.
type stackLimit struct {
	mutex sync.Mutex
	began time.Time
	count int
}

func (l *stackLimit) allow() bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if time.Since(l.began) >= time.Minute {
		l.began, l.count = time.Now(), 0
	}
	l.count++
	return l.count <= stacksPerMinute
}

func warn(line string) {
	logging.calling.Lock()
	defer logging.calling.Unlock()
	logging.Lock()
	logger := logging.logger
	logging.Unlock()
	if logger != nil {
		logger(line)
	}
}
