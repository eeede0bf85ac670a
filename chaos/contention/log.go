package contention

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// record returns the nth record of an appender. Its first byte names the appender, so a follower knows
// every byte that must come next.
func record(appender int, n int64) []byte {
	size := 20 + int(n*37+int64(appender)*101)%300
	return append(content(string(rune('A'+appender)), n, size), '\n')
}

func createLog(w *worker) error { return os.WriteFile(w.path(logsDir, w.name), nil, 0o644) }

// appendUnlocked relies on O_APPEND alone.
func appendUnlocked(w *worker) error {
	return appendRecords(w, func(f *os.File, record []byte) error {
		_, err := f.Write(record)
		return err
	}, (*os.File).Sync)
}

// appendLocked appends under a lock, and so knows the offset at which each write must end.
func appendLocked(w *worker) error {
	return appendRecords(w, func(f *os.File, record []byte) error {
		return w.underLock(f, posixLock, exclusive, func() error {
			if _, err := f.Write(record); err != nil {
				return err
			}
			want := w.state.value.Add(int64(len(record)))
			got, err := f.Seek(0, io.SeekCurrent)
			if err == nil && got != want {
				return fmt.Errorf("%s: the offset after a locked append is %d, want %d", f.Name(), got, want)
			}
			return err
		})
	}, func(f *os.File) error { return posixLock.set(f, unlocked, false) })
}

// appendRecords writes records, and commits each either by closing the log or with commit.
func appendRecords(w *worker, write func(*os.File, []byte) error, commit func(*os.File) error) (err error) {
	var f *os.File
	appended := &w.state.appended[w.Number]
	for w.more() {
		if f == nil {
			f, err = os.OpenFile(w.path(logsDir, w.name), os.O_WRONLY|os.O_APPEND, 0)
			if err != nil {
				return err
			}
		}
		if err := write(f, record(w.Number, appended.Load())); err != nil {
			return err
		}
		if w.oneIn(2) {
			err = commit(f)
		} else {
			err = f.Close()
			f = nil
		}
		if err != nil {
			return err
		}
		appended.Add(1)
		w.countRound()
	}
	if f != nil {
		err = f.Close()
	}
	w.state.finished.Add(1)
	return err
}

// followLog reads the log as tail -f does, until the appenders have ended. At each end of the file it
// must have all records that were committed before it began to read.
func followLog(w *worker) error {
	f, err := os.Open(w.path(logsDir, w.name))
	if err != nil {
		return err
	}
	defer f.Close()
	log := logChecker{complete: make([]int64, w.perRole())}
	committed := make([]int64, w.perRole())
	buffer := make([]byte, 64<<10)
	for last, polls := false, int64(0); !last && !w.state.failed.Load(); polls++ {
		awaitRecords(w, polls/pollsPerRecord)
		last = w.state.finished.Load() == int64(w.perRole())
		for i := range committed {
			committed[i] = w.state.appended[i].Load()
		}
		if w.oneIn(2) { // a new size can arrive while another process reads
			if _, err := os.Stat(f.Name()); err != nil {
				return err
			}
		}
		_, err := io.CopyBuffer(&log, struct{ io.Reader }{f}, buffer)
		if err == nil {
			err = log.expect(committed, last)
		}
		if err != nil {
			return fmt.Errorf("follow %s: %w", f.Name(), err)
		}
		w.state.rounds[w.Number].Store(log.records)
	}
	return nil
}

// pollsPerRecord bounds how often a follower reads. Followers never block, so without a bound they would
// take the processors from the nodes, and few records would be written.
const pollsPerRecord = 2

// awaitRecords returns when so many records are committed, or no more will be.
func awaitRecords(w *worker, count int64) {
	for w.state.finished.Load() < int64(w.perRole()) && !w.state.failed.Load() {
		var committed int64
		for i := range w.perRole() {
			committed += w.state.appended[i].Load()
		}
		if committed >= count {
			return
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// logChecker checks the bytes of a log, which are written to it in order.
type logChecker struct {
	offset   int64
	complete []int64 // records, by appender
	records  int64
	appender int    // of the current record
	rest     []byte // of the current record
}

func (c *logChecker) Write(read []byte) (int, error) {
	for left := read; len(left) > 0; {
		if len(c.rest) == 0 {
			c.appender = int(left[0]) - 'A'
			if c.appender < 0 || c.appender >= len(c.complete) {
				return 0, fmt.Errorf("wrong data at offset %d: read %.24q, want the start of a record", c.offset, left)
			}
			c.rest = record(c.appender, c.complete[c.appender])
		}
		n := min(len(left), len(c.rest))
		if err := compare(left[:n], c.rest[:n], c.offset); err != nil {
			return 0, err
		}
		left, c.rest = left[n:], c.rest[n:]
		c.offset += int64(n)
		if len(c.rest) == 0 {
			c.complete[c.appender]++
			c.records++
		}
	}
	return len(read), nil
}

// expect fails if committed records are missing. If these are all, it also fails if there is more.
func (c *logChecker) expect(committed []int64, all bool) error {
	for i, want := range committed {
		if got := c.complete[i]; got < want || all && got > want {
			return fmt.Errorf("the log ends at offset %d with %d records of appender %c, which had committed %d", c.offset, got, 'A'+i, want)
		}
	}
	if all && len(c.rest) > 0 {
		return errors.New("the log ends inside a record")
	}
	return nil
}
