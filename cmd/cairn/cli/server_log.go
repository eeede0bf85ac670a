package cli

import (
	"context"
	"log/slog"

	"github.com/cairn-storage/cairn/internal/logring"
)

// recentLog keeps the end of this process's log for `cairn support-bundle`.
var recentLog logring.Ring

// requestLog returns the logger for the per-request records of `cairn dev`. Unless the
// level is debug, it keeps only warnings and errors.
func requestLog(log *slog.Logger, level string) *slog.Logger {
	if level == "debug" {
		return log
	}
	return slog.New(atLeast{log.Handler(), slog.LevelWarn})
}

// atLeast is a handler that drops records below a level.
type atLeast struct {
	slog.Handler
	level slog.Level
}

func (h atLeast) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= h.level && h.Handler.Enabled(ctx, l)
}

// logLevel parses the name of a log level.
func logLevel(name string) (l slog.Level, err error) {
	if err := l.UnmarshalText([]byte(name)); err != nil {
		return l, usagef("log level %q is not debug, info, warn or error", name)
	}
	return l, nil
}
