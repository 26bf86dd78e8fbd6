// Command jetstream generates the load of the measurement of that name.
//
//	jetstream create|publish STREAM
//	jetstream consume STREAM COUNT
//	jetstream work|hub-work STREAM COUNT WINDOW
//
// "publish" reads lines from standard input, and "consume" prints them. The workers of
// "work" are clients of the server at $NATS_URL, and those of "hub-work" use hub-sub.
package main

import (
	"log"
	"os"
	"strconv"
	"sync"
)

const workerCount = 4

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func intArgument(index int) int {
	value, err := strconv.Atoi(os.Args[index])
	exitOn(err)
	return value
}

func main() {
	var jobs sync.WaitGroup

	if len(os.Args) < 3 {
		log.Fatal("usage: jetstream COMMAND STREAM [COUNT [WINDOW]]")
	}
	command, stream := os.Args[1], os.Args[2]
	switch command {
	case "create":
		createStream(stream)
	case "publish":
		publishLines(stream)
	case "consume":
		printLines(stream, intArgument(3))
	case "work":
		jobs.Add(intArgument(3))
		runNATSWorkers(stream, intArgument(4), &jobs)
	case "hub-work":
		jobs.Add(intArgument(3))
		runHubWorkers(stream, intArgument(4), &jobs)
	default:
		log.Fatalf("unknown command %q", command)
	}
}
