// Package logring keeps the recent log records of a process in memory, for support bundles.
//
// It keeps less than the log has. Object keys, access key IDs and user names are removed before
// a record is stored, and the text passes through package redact when it is read. Records of
// requests are kept only if they are warnings or errors, and apart from the others, so that
// a flood of failures does not displace their cause. Memory is bounded by 4 MiB.
package logring

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cairn-storage/cairn/internal/redact"
	"github.com/cairn-storage/cairn/store"
)

const (
	maxEvents   = 1500
	maxRequests = 500
	maxLine     = 2 << 10
)

// private are the attributes whose values are not kept.
var private = []string{"key", "prefix", "access_key", "former", "user", "principal"}

// Ring holds the records. The zero value is empty, and safe for concurrent use.
type Ring struct {
	mu               sync.Mutex
	count            uint64
	events, requests []line
}

type line struct {
	number uint64
	text   string
}

// Tee returns a logger that writes to log and to the ring, at the level of log.
func (r *Ring) Tee(log *slog.Logger) *slog.Logger {
	return slog.New(&handler{
		next:   log.Handler(),
		events: slog.NewTextHandler(writer{r, &r.events, maxEvents}, nil), requests: slog.NewTextHandler(writer{r, &r.requests, maxRequests}, nil),
	})
}

// Text returns the records, oldest first, one on each line. A nil ring has none.
func (r *Ring) Text() string {
	if r == nil {
		return ""
	}
	r.mu.Lock()
	lines := slices.Concat(r.events, r.requests)
	r.mu.Unlock()
	slices.SortFunc(lines, func(a, b line) int { return cmp.Compare(a.number, b.number) })
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(redact.Text(l.text))
	}
	return b.String()
}

// writer appends each write to one of a ring's lists.
type writer struct {
	ring  *Ring
	lines *[]line
	limit int
}

func (w writer) Write(p []byte) (int, error) {
	text := string(p)
	if len(text) > maxLine {
		// Half a word could be a secret that is no longer recognized.
		text = text[:strings.LastIndexByte(text[:maxLine-5], ' ')+1] + "...\n"
	}
	w.ring.mu.Lock()
	defer w.ring.mu.Unlock()
	if len(*w.lines) == w.limit {
		(*w.lines)[0] = line{}
		*w.lines = (*w.lines)[1:]
	}
	w.ring.count++
	*w.lines = append(*w.lines, line{w.ring.count, text})
	return len(p), nil
}

type handler struct{ next, events, requests slog.Handler }

func (h *handler) Enabled(ctx context.Context, l slog.Level) bool { return h.next.Enabled(ctx, l) }

func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	kept := anonymize(attrs)
	return &handler{h.next.WithAttrs(attrs), h.events.WithAttrs(kept), h.requests.WithAttrs(kept)}
}

func (h *handler) WithGroup(name string) slog.Handler {
	return &handler{h.next.WithGroup(name), h.events.WithGroup(name), h.requests.WithGroup(name)}
}

func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	err := h.next.Handle(ctx, r)
	into := h.events
	if isRequest(r) {
		if r.Level < slog.LevelWarn {
			return err
		}
		into = h.requests
	}
	kept := slog.NewRecord(r.Time, r.Level, r.Message, 0)
	kept.AddAttrs(anonymize(slices.Collect(r.Attrs))...)
	return errors.Join(err, into.Handle(ctx, kept))
}

// isRequest recognizes the request log, whose records begin with the request ID.
func isRequest(r slog.Record) (is bool) {
	r.Attrs(func(a slog.Attr) bool {
		is = a.Key == "request"
		return false
	})
	return is
}

// anonymize removes the private attributes' values, also where other attributes repeat them.
func anonymize(attrs []slog.Attr) []slog.Attr {
	var names []string
	for _, a := range attrs {
		if slices.Contains(private, a.Key) && a.Key != "user" { // "root" is also a Raft group
			names = append(names, a.Value.String())
		}
		if err, ok := a.Value.Any().(error); ok {
			names = append(names, objectsIn(err)...)
		}
	}
	out := slices.Clone(attrs)
	for i, a := range out {
		switch kind := a.Value.Kind(); {
		case slices.Contains(private, a.Key):
			if a.Value.String() != "" {
				out[i].Value = slog.StringValue(redact.Mark)
			}
		case kind == slog.KindGroup:
			out[i].Value = slog.GroupValue(anonymize(a.Value.Group())...)
		case len(names) > 0 && (kind == slog.KindString || kind == slog.KindAny):
			text := a.Value.String()
			for _, name := range names {
				quoted := strconv.Quote(name)
				text = without(without(text, name), quoted[1:len(quoted)-1])
			}
			out[i].Value = slog.StringValue(text)
		}
	}
	return out
}

// objectsIn returns the object keys that an error names.
func objectsIn(err error) (keys []string) {
	if e, ok := err.(*store.Error); ok && strings.Contains(e.Op, "object") {
		keys = append(keys, e.Resource)
	}
	switch e := err.(type) {
	case interface{ Unwrap() error }:
		keys = append(keys, objectsIn(e.Unwrap())...)
	case interface{ Unwrap() []error }:
		for _, cause := range e.Unwrap() {
			keys = append(keys, objectsIn(cause)...)
		}
	}
	return keys
}

var shortWord = regexp.MustCompile(`^\w{1,7}$`)

// without removes a name from text. A short one is removed only as a whole word.
func without(text, name string) string {
	switch {
	case name == "" || !strings.Contains(text, name):
		return text
	case shortWord.MatchString(name):
		return regexp.MustCompile(`\b`+name+`\b`).ReplaceAllLiteralString(text, redact.Mark)
	}
	return strings.ReplaceAll(text, name, redact.Mark)
}
