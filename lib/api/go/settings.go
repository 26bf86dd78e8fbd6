package bk

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// FromStart is the setting that starts a new subscription at the topic's oldest message.
// An existing subscription resumes where it was.
const FromStart = "seek start"

// Since returns the setting that makes a stream omit the entries before t, and that starts
// a new subscription at t. An existing subscription resumes where it was.
func Since(t time.Time) string {
	if t.Unix() < 0 {
		return "since @0"
	}
	return fmt.Sprintf("since @%d.%03d", t.Unix(), t.UnixMilli()%1000)
}

// Last returns the setting that starts a stream n entries before the end.
func Last(n int) string {
	return fmt.Sprint("last ", n)
}

// NoTimeLimit is the value of WorkOptions.TimeLimit that lets a try take any time.
const NoTimeLimit time.Duration = 1<<63 - 1

// WorkOptions configure a worker. The zero value of a field selects its default, which
// bk_work(3) describes. Later versions may add fields.
type WorkOptions struct {
	// Concurrency is the number of handlers that Work runs at once. The default is 1.
	Concurrency int
	// Window is the number of jobs that the worker holds at once, started or not. The
	// default is Concurrency. A larger window speeds up very short jobs.
	Window int

	// DeadLetter is the topic for jobs that are rejected or given up.
	DeadLetter string
	// MaxTries needs DeadLetter. By default, a job is retried until it succeeds.
	MaxTries int
	// RetryDelay is the pause before a job's second try. It doubles with each further try,
	// up to MaxRetryDelay, which can be set only together with RetryDelay.
	RetryDelay, MaxRetryDelay time.Duration
	// TimeLimit is the time after which an unanswered try has failed. The default is
	// 30 minutes; see also NoTimeLimit.
	TimeLimit time.Duration

	// FromStart and Since act like the settings of the same names.
	FromStart bool
	Since     time.Time

	Flags    Flags    // Fence and Pattern are accepted.
	Settings []string // Further settings, such as "seal my.key". They override the fields.

	// RetryFor needs DeadLetter, and excludes MaxTries. A failed try makes a dead letter only
	// if this time has passed since the job's first try.
	RetryFor time.Duration
	// When Stop is closed, Work takes no more jobs, and returns once the running ones are
	// answered. Unlike the end of Work's context, this does not cancel their handlers.
	Stop <-chan struct{}
	// PerTopic lets all workers together run only this many of each topic's oldest jobs, so 1
	// keeps each topic in order. With 0, the subscription's stored limit applies.
	PerTopic int
	// NoKeepDead leaves dead letters to the subscribers of their topic, such as another worker,
	// instead of also keeping them for the subscription dead-letter. It needs DeadLetter.
	NoKeepDead bool
	// Priority lists more topics to work on, the most urgent first. The worker's own topic
	// comes last, unless the list includes it. Priority excludes the flag Pattern.
	Priority []string
}

func (o *WorkOptions) concurrency() int {
	if o.Concurrency == 0 {
		return 1
	}
	return o.Concurrency
}

// hasTimeLimit reports whether the program has set a time limit, in a field or as a setting.
func (o *WorkOptions) hasTimeLimit() bool {
	return regexp.MustCompile(`(?im)^\s*time[-_]limit\b`).MatchString(o.settings())
}

const doubleQuotes, singleQuotes = `"“”„`, `'‘’‚`

// quote protects a value from the syntax of settings, which has no escapes.
func quote(value string) string {
	if strings.ContainsAny(value, doubleQuotes) {
		return "'" + value + "'"
	}
	return `"` + value + `"`
}

// checkQuotable refuses the value of a field of WorkOptions if quote cannot protect it.
func checkQuotable(field, value string) error {
	switch {
	case strings.ContainsAny(value, "\r\n"):
		return invalid("WorkOptions." + field + " contains a line break")
	case strings.ContainsAny(value, doubleQuotes) && strings.ContainsAny(value, singleQuotes):
		return invalid("WorkOptions." + field + " contains both single and double quotes")
	}
	return nil
}

// check finds the mistakes that libbk could not see in the settings.
func (o *WorkOptions) check() error {
	switch {
	case o.Concurrency < 0 || o.Window < 0 || o.RetryDelay < 0 || o.MaxRetryDelay < 0 || o.TimeLimit < 0 || o.RetryFor < 0 || o.PerTopic < 0:
		return invalid("a field of WorkOptions is negative")
	case o.Window != 0 && o.Window < o.Concurrency:
		return invalid("WorkOptions.Window is less than Concurrency")
	case o.MaxRetryDelay != 0 && o.RetryDelay == 0:
		return invalid("WorkOptions.MaxRetryDelay needs RetryDelay")
	}
	for _, topic := range o.Priority {
		if err := checkQuotable("Priority", topic); err != nil {
			return err
		}
	}
	return checkQuotable("DeadLetter", o.DeadLetter)
}

func (o *WorkOptions) settings() string {
	var lines []string
	add := func(format string, values ...any) { lines = append(lines, fmt.Sprintf(format, values...)) }
	if o.Window != 0 {
		add("window %d", o.Window)
	} else {
		add("window %d", o.concurrency())
	}
	if o.DeadLetter != "" {
		add("dead-letter %s", quote(o.DeadLetter))
	}
	if o.NoKeepDead {
		add("no-keep-dead")
	}
	if o.MaxTries != 0 {
		add("max-tries %d", o.MaxTries)
	}
	if o.PerTopic != 0 {
		add("per-topic %d", o.PerTopic)
	}
	for _, topic := range o.Priority {
		add("priority %s", quote(topic))
	}
	if o.RetryFor != 0 {
		add("retry-for %dms", milliseconds(o.RetryFor))
	}
	if o.MaxRetryDelay != 0 {
		add("retry-delay %dms,%dms", milliseconds(o.RetryDelay), milliseconds(o.MaxRetryDelay))
	} else if o.RetryDelay != 0 {
		add("retry-delay %dms", milliseconds(o.RetryDelay))
	}
	if o.TimeLimit == NoTimeLimit {
		add("time-limit 0")
	} else if o.TimeLimit != 0 {
		add("time-limit %dms", milliseconds(o.TimeLimit))
	}
	if o.FromStart {
		add(FromStart)
	}
	if !o.Since.IsZero() {
		add("%s", Since(o.Since))
	}
	return join(append(lines, o.Settings...))
}
