package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// batchSize is the server's limit on the messages of an atomic batch.
const batchSize = 1000

func dial() jetstream.JetStream {
	connection, err := nats.Connect(os.Getenv("NATS_URL"))
	exitOn(err)
	client, err := jetstream.New(connection)
	exitOn(err)
	return client
}

// openConsumer creates or opens the stream's durable consumer for that policy.
func openConsumer(stream string, policy jetstream.AckPolicy) jetstream.Consumer {
	consumer, err := dial().CreateOrUpdateConsumer(context.Background(), stream,
		jetstream.ConsumerConfig{
			Durable: policy.String(), AckPolicy: policy, MaxAckPending: -1})
	exitOn(err)
	return consumer
}

func createStream(name string) {
	_, err := dial().CreateStream(context.Background(),
		jetstream.StreamConfig{Name: name, AllowAtomicPublish: true})
	exitOn(err)
	openConsumer(name, jetstream.AckAllPolicy)
	openConsumer(name, jetstream.AckExplicitPolicy)
}

// publishLines uses atomic batches, because the server syncs each of them only once.
func publishLines(stream string) {
	connection := dial().Conn()
	input, err := io.ReadAll(os.Stdin)
	exitOn(err)
	for i := 0; len(input) > 0; i++ {
		message := nats.NewMsg(stream)
		message.Data, input, _ = bytes.Cut(input, []byte{'\n'})
		message.Header.Set("Nats-Batch-Id", fmt.Sprint(i/batchSize))
		message.Header.Set("Nats-Batch-Sequence", fmt.Sprint(i%batchSize+1))
		if len(input) > 0 && (i+1)%batchSize != 0 {
			exitOn(connection.PublishMsg(message))
			continue
		}
		message.Header.Set("Nats-Batch-Commit", "1")
		response, err := connection.RequestMsg(message, time.Minute)
		exitOn(err)
		if bytes.Contains(response.Data, []byte(`"error"`)) {
			log.Fatalf("batch refused: %s", response.Data)
		}
	}
}

// printLines acknowledges only the last message, which covers the others.
func printLines(stream string, count int) {
	var message jetstream.Msg

	output := bufio.NewWriterSize(os.Stdout, 65536)
	messages, err := openConsumer(stream, jetstream.AckAllPolicy).Messages(
		jetstream.PullMaxMessages(10000))
	exitOn(err)
	for ; count > 0; count-- {
		message, err = messages.Next()
		exitOn(err)
		fmt.Fprintf(output, "%s\n", message.Data())
	}
	exitOn(output.Flush())
	exitOn(message.DoubleAck(context.Background()))
}

// runNATSWorkers returns when the server has received all acknowledgements.
func runNATSWorkers(stream string, window int, jobs *sync.WaitGroup) {
	var consumer jetstream.Consumer

	for i := 0; i < workerCount; i++ {
		consumer = openConsumer(stream, jetstream.AckExplicitPolicy)
		_, err := consumer.Consume(func(job jetstream.Msg) {
			exitOn(job.Ack())
			jobs.Done()
		}, jetstream.PullMaxMessages(window))
		exitOn(err)
	}
	jobs.Wait()
	for pending := 1; pending > 0; {
		info, err := consumer.Info(context.Background())
		exitOn(err)
		pending = info.NumAckPending
	}
}
