package access

import (
	"log/slog"
	"net/http"
	"strconv"
	"time"
)

// send writes the answer. The client sees a short one if that fails.
func (a *Reply) send(w http.ResponseWriter, q *Request) {
	h := w.Header()
	for name, value := range a.Header {
		h[name] = []string{value} // as it is: clients compare some names by their letters
	}
	h["x-amzn-requestid"] = []string{q.ID}
	h["Server"] = []string{"Cairn"}
	h["Content-Length"] = []string{strconv.Itoa(len(a.Body))}
	w.WriteHeader(a.Status)
	_, _ = w.Write(a.Body)
}

// account writes the request's line and counts it. Failures of the server are
// errors, those of its clients are not.
func (g *Gate) account(q *Request, a *Reply, took time.Duration) {
	operation := a.Operation
	if operation == "" {
		operation = "Unknown"
	}
	g.answers.WithLabelValues(operation, strconv.Itoa(a.Status)).Inc()
	level := slog.LevelInfo
	if a.Status >= http.StatusInternalServerError {
		level = slog.LevelError
	}
	if !g.cfg.Logger.Enabled(q.Context(), level) {
		return
	}
	user, key := "-", ""
	if q.Who != nil {
		user, key = q.Who.DisplayName, q.Who.AccessKey
	}
	attrs := []slog.Attr{
		slog.String("request", q.ID), slog.String("remote", q.RemoteAddr), slog.String("user", user), slog.String("access_key", key),
		slog.String("op", operation), slog.Int("status", a.Status), slog.Int("in", len(q.Body)), slog.Int("out", len(a.Body)),
		slog.Float64("ms", float64(took.Microseconds())/1000),
	}
	if a.Err != nil {
		attrs = append(attrs, slog.String("cause", a.Err.Error()))
	}
	g.cfg.Logger.LogAttrs(q.Context(), level, g.cfg.Service, attrs...)
}
