package queues

import (
	"strings"
	"testing"

	"bk.example/bk"
)

func TestWorkerTakesUrgentJobsFirst(t *testing.T) {
	c, bulk := setUp(t, "3", "4")
	urgent := bulk + " urgent"
	expect(t, must(c.Subscribe(forever, urgent, "s", 0)).Close(forever), nil)
	must(c.Publish(forever, urgent, []byte("1")))
	must(c.Publish(forever, urgent, []byte("2")))
	w := must(c.OpenWorker(forever, bulk, "s", bk.WorkOptions{Priority: []string{urgent}}))
	for _, body := range []string{"1", "2", "3", "4"} {
		job := must(w.Take(forever))
		equal(t, string(job.Data), body)
		expect(t, job.Finish(), nil)
	}
	expect(t, w.Close(forever), nil)
}

func TestWorkerRefusesAmbiguousPriorities(t *testing.T) {
	c, topic := setUp(t)
	_, err := c.OpenWorker(forever, topic, "s", bk.WorkOptions{Priority: []string{"a\nwindow 9"}})
	expect(t, err, bk.ErrInvalid)
	_, err = c.OpenWorker(forever, topic, "s", bk.WorkOptions{Settings: []string{"priority a b"}})
	expect(t, err, bk.ErrInvalid)
	equal(t, strings.Contains(err.Error(), "one value per line"), true)
}
