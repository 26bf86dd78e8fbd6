// Command go-worker is the counterpart of "jetstream work" for the Go module. Four workers,
// each with its own connection, finish the jobs of the subscriber "reader".
//
//	go-worker TOPIC COUNT WINDOW
package main

import (
	"context"
	"log"
	"os"
	"strconv"
	"sync"

	"bk.example/bk"
)

const workerCount = 4

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: go-worker TOPIC COUNT WINDOW")
	}
	var jobs, workers sync.WaitGroup
	jobs.Add(must(strconv.Atoi(os.Args[2])))
	options := bk.WorkOptions{Window: must(strconv.Atoi(os.Args[3]))}
	ctx, stop := context.WithCancel(context.Background())
	workers.Add(workerCount)
	for range workerCount {
		cluster := must(bk.Connect(ctx))
		go func() {
			defer workers.Done()
			defer cluster.Close()
			err := cluster.Work(ctx, os.Args[1], "reader", options, func(context.Context, *bk.Job) error {
				jobs.Done()
				return nil
			})
			if err != nil {
				log.Fatal(err)
			}
		}()
	}
	jobs.Wait()
	stop()
	workers.Wait()
}
