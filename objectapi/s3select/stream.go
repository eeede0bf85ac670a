package s3select

import (
	"bytes"
	"fmt"
	"io"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/protocol/eventstream"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

const (
	// batch is how many bytes of results are gathered for one event. An event ends
	// with a record, so that clients can decode each as UTF-8.
	batch = 256 << 10
	// quiet is how long the client hears nothing at most.
	quiet = 2 * time.Second
)

// stream writes the events of an answer.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/RESTSelectObjectAppendix.html
type stream struct {
	w        io.Writer
	progress bool      // the client wants Progress
	last     time.Time // of the last sign of life
	records  []byte    // not yet sent
	frame    bytes.Buffer

	scanned, processed, returned int64
}

// add takes s.records with more appended.
func (s *stream) add(records []byte) error {
	if s.records = records; len(records) < batch {
		return nil
	}
	return s.flush()
}

func (s *stream) flush() error {
	records := s.records
	if len(records) == 0 {
		return nil
	}
	s.records = records[:0]
	s.returned += int64(len(records))
	return s.event("Records", "application/octet-stream", records)
}

// keepAlive sends what there is to say, if it is time to.
func (s *stream) keepAlive(now time.Time) error {
	if now.Sub(s.last) < quiet {
		return nil
	}
	s.last = now
	if len(s.records) == 0 && !s.progress {
		return s.event("Cont", "", nil)
	}
	return s.report()
}

// report sends the pending records, and Progress if it is wanted.
func (s *stream) report() error {
	if err := s.flush(); err != nil || !s.progress {
		return err
	}
	return s.counts("Progress")
}

func (s *stream) end() error {
	if err := s.report(); err != nil {
		return err
	}
	if err := s.counts("Stats"); err != nil {
		return err
	}
	return s.event("End", "", nil)
}

func (s *stream) counts(event string) error {
	return s.event(event, "text/xml", fmt.Appendf(nil,
		"<%s><BytesScanned>%d</BytesScanned><BytesProcessed>%d</BytesProcessed><BytesReturned>%d</BytesReturned></%[1]s>",
		event, s.scanned, s.processed, s.returned))
}

func (s *stream) event(name, contentType string, payload []byte) error {
	return s.message(payload, ":event-type", name, ":content-type", contentType, ":message-type", "event")
}

// message writes one message with those of the headers that have a value.
func (s *stream) message(payload []byte, namesAndValues ...string) error {
	m := eventstream.Message{Payload: payload}
	for i := 0; i < len(namesAndValues); i += 2 {
		if v := namesAndValues[i+1]; v != "" {
			m.Headers.Set(namesAndValues[i], eventstream.StringValue(v))
		}
	}
	s.frame.Reset()
	if err := eventstream.NewEncoder().Encode(&s.frame, m); err != nil {
		return err
	}
	_, err := s.w.Write(s.frame.Bytes())
	return err
}

// WriteError ends a stream that has begun with an error.
func WriteError(w io.Writer, e *s3err.Error) error {
	s := stream{w: w}
	return s.message(nil, ":error-code", string(e.Code), ":error-message", e.Message, ":message-type", "error")
}
