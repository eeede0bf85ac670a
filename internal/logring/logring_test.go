package logring

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestPrivateValuesStayInTheLog(t *testing.T) {
	var ring Ring
	var full strings.Builder
	log := ring.Tee(slog.New(slog.NewTextHandler(&full, nil))).With("node", "a1", "principal", "PRIVATE-1")
	key := "PRIVATE 2\t\"x\""
	log.Error("s3", "request", "R1", "user", "PRIVATE-3", "access_key", "PRIVATE-4", "key", key, "cause", fmt.Sprintf("read %s, %q", key, key))
	log.Warn("job", "cause", fmt.Errorf("pass: %w", errors.Join(io.EOF, &store.Error{Op: "move object", Resource: "PRIVATE-5"})))
	log.Warn("events", "cause", `Post "https://hooks.example/PRIVATE-6": EOF`)
	log.WithGroup("g").Warn("group", slog.Group("inner", "key", "PRIVATE-7"))
	log.Warn("short", "key", "a", "cause", "read a: unavailable")
	log.Debug("below the level")

	assert.Equal(t, 13, strings.Count(full.String(), "PRIVATE"), full.String())
	text := ring.Text()
	assert.NotContains(t, text, "PRIVATE")
	assert.Equal(t, 5, strings.Count(text, "node=a1"))
	for _, kept := range []string{"request=R1", "move object [redacted]", "hooks.example", "read [redacted]: unavailable"} {
		assert.Contains(t, text, kept)
	}
}

func TestRequestsDoNotDisplaceEvents(t *testing.T) {
	var ring Ring
	log := ring.Tee(slog.New(slog.NewTextHandler(io.Discard, nil)))
	log.Warn("the cause")
	for i := range 3 * maxEvents {
		log.Error("s3", "request", i)
		log.Info("s3", "request", "succeeded")
	}
	lines := strings.Split(strings.TrimSpace(ring.Text()), "\n")
	require.Len(t, lines, 1+maxRequests)
	require.Contains(t, lines[0], "the cause")
	require.Contains(t, lines[maxRequests], fmt.Sprint("request=", 3*maxEvents-1))
	require.NotContains(t, ring.Text(), "succeeded")
}

func TestMemoryIsBounded(t *testing.T) {
	var ring Ring
	log := ring.Tee(slog.New(slog.NewTextHandler(io.Discard, nil)))
	for range maxEvents + 10 {
		log.Info("long", "text", strings.Repeat("x", 2*maxLine))
	}
	require.Len(t, ring.events, maxEvents)
	require.LessOrEqual(t, len(ring.events[0].text), maxLine)
	require.Contains(t, ring.events[0].text, "msg=long ...")
}
