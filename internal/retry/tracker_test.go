package retry

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestWorkIsStuckAfterAMinuteOfFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		tracker := NewTracker(slog.New(slog.NewTextHandler(&log, nil)))
		task := Track(tracker, "backfill", "disk 7")
		first, last := errors.New("first"), errors.New("last")
		began := time.Now()
		task.Note(first)
		Track(tracker, "hourly", "").Note(first)
		time.Sleep(StuckAfter - time.Second)
		task.Note(last)
		require.Empty(t, tracker.Stuck())

		time.Sleep(time.Second)
		require.Equal(t, []Stuck{{store.Work{Kind: "backfill", Resource: "disk 7"}, began, last}}, tracker.Stuck())
		task.Note(last)
		task.Note(last)
		require.Equal(t, 1, strings.Count(log.String(), "level=WARN"))

		task.Note(nil)
		task.Note(last)
		task.Note(last)
		require.Empty(t, tracker.Stuck(), "progress restarts the minute")
	})
}

func TestOneLongAttemptCanBeStuck(t *testing.T) {
	tracker := NewTracker(slog.New(slog.DiscardHandler))
	Track(tracker, "volume-open", "").NoteSince(time.Now().Add(-StuckAfter), errors.New("no response"))
	require.Len(t, tracker.Stuck(), 1)
}

func TestResourcesThatARoundLeavesOutAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker := NewTracker(slog.New(slog.DiscardHandler))
		tasks := TrackEach(tracker, "voter-change")
		err := errors.New("no")
		tasks.Note(map[string]error{"gone": err, "fixed": err, "stuck": err})
		tasks.Note(map[string]error{"gone": err, "fixed": err, "stuck": err})
		time.Sleep(StuckAfter)
		tasks.Note(map[string]error{"fixed": nil, "stuck": err})
		require.Len(t, tracker.Stuck(), 1)
		require.Equal(t, "stuck", tracker.Stuck()[0].Resource)
		tasks.Done()
		require.Empty(t, tracker.Stuck())
	})
}
