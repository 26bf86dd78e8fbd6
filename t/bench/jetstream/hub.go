package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
)

// acknowledgeAll replies with the id that begins each line. Like the client of NATS,
// it combines the replies to the jobs that arrive together.
func acknowledgeAll(from io.Reader, to io.Writer, jobs *sync.WaitGroup) {
	lines, replies := bufio.NewReaderSize(from, 65536), bufio.NewWriter(to)
	for {
		line, err := lines.ReadSlice('\n')
		if err != nil {
			return
		}
		fmt.Fprintf(replies, "%s\n", line[:bytes.IndexByte(line, ' ')])
		if lines.Buffered() == 0 {
			exitOn(replies.Flush())
		}
		jobs.Done()
	}
}

// runHubWorkers returns when the workers have exited, and so have delivered all
// acknowledgements to the hub.
func runHubWorkers(topic string, window int, jobs *sync.WaitGroup) {
	var workers [workerCount]*exec.Cmd

	for i := range workers {
		worker := exec.Command("hub-sub", "-s", "reader", "--shared", "--ack=fd:0",
			fmt.Sprint("--window=", window), `--format=%i %s\n`, topic)
		worker.Stderr = os.Stderr
		replies, err := worker.StdinPipe()
		exitOn(err)
		lines, err := worker.StdoutPipe()
		exitOn(err)
		exitOn(worker.Start())
		go acknowledgeAll(lines, replies, jobs)
		workers[i] = worker
	}
	jobs.Wait()
	for _, worker := range workers {
		exitOn(worker.Process.Signal(syscall.SIGTERM))
	}
	for _, worker := range workers {
		exitOn(worker.Wait())
	}
}
