package s3api

import (
	"log/slog"
	"net"
	"net/http"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/internal/httpguard"
)

const (
	// maxHeader bounds a request's headers. S3 allows 8 KiB and some of ours
	// (signatures, checksums) come on top.
	maxHeader = 32 << 10

	headerTimeout = 15 * time.Second
	idleTimeout   = 2 * time.Minute

	// maxIdle bounds the connections on which no request runs.
	maxIdle = 8192
)

// NewServer returns an http.Server fit to serve h over HTTP/1.1: bounded headers,
// time limits on headers and idle connections, and none on bodies, whose
// progress the gateway watches itself. The caller has it serve a listener that
// comes from [Guard].
func NewServer(h http.Handler, logger *slog.Logger) *http.Server {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	return &http.Server{
		Handler:                      h,
		Protocols:                    protocols,
		ConnContext:                  withConn,
		ConnState:                    httpguard.ConnState,
		MaxHeaderBytes:               maxHeader,
		MaxHeaderValueCount:          maxHeader, // S3 limits the size of the headers, not their number
		ReadHeaderTimeout:            headerTimeout,
		IdleTimeout:                  idleTimeout,
		DisableGeneralOptionsHandler: true,
		ErrorLog:                     slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
	}
}

// Guard returns l, which may be a listener of TLS, with the protections of package httpguard.
// Idle connections get at most half the files that the process may open: its disks need some too.
func Guard(l net.Listener) net.Listener {
	limits := httpguard.Limits{Head: maxHeader, Waiting: maxIdle, Handshake: headerTimeout}
	var files syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) == nil {
		limits.Waiting = int(min(files.Cur/2, maxIdle))
	}
	return httpguard.NewListener(l, limits)
}
