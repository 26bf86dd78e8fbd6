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

// The warnings arrive through a socket, so that a slow logger stalls no connection.
var logging struct {
	sync.Mutex
	logger  func(line string)
	chosen  bool // The program has called SetLogger.
	started bool
	calling sync.Mutex // It is held during each call of the logger.
}

// SetLogger passes the warnings of all connections to logger, for example about an outage,
// a stored filter or a failed job. With nil, they are discarded. The logger runs on the
// package's goroutines, one call at a time, and may use this package.
//
// A program that never calls SetLogger gets no warnings until it subscribes or starts a
// worker. From then on, they go to the standard logger of the package log.
func SetLogger(logger func(line string)) error {
	logging.Lock()
	defer logging.Unlock()
	logging.chosen = true
	return setLogger(logger)
}

// useDefaultLogger makes failed jobs and stored filters visible, since no call fails for them.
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
		logging.started = true
	}
	logging.logger = logger
	return nil
}

func forwardWarnings(socket *os.File) {
	line := make([]byte, 4096)
	for n, err := socket.Read(line); err == nil; n, err = socket.Read(line) {
		warn(string(line[:n]))
	}
}

const warningsPerMinute = 10

// A limitedLog keeps a stream of failing jobs from flooding the logger.
type limitedLog struct {
	mutex sync.Mutex
	began time.Time
	count int
}

func (l *limitedLog) warn(line string) {
	l.mutex.Lock()
	if time.Since(l.began) >= time.Minute {
		l.began, l.count = time.Now(), 0
	}
	l.count++
	count := l.count
	l.mutex.Unlock()
	if count <= warningsPerMinute {
		warn(line)
	} else if count == warningsPerMinute+1 {
		warn("further warnings about this worker's handlers are omitted for up to a minute")
	}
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
