// Package clustertime gives the services of a process the time that the cluster agrees on.
//
// Use [Now] for every time that is stored, or compared with a stored one: expiry,
// retention, leases, signatures. Use the time package for timeouts and for measuring.
//
// Like the system clock that it replaces, the source belongs to the process. A server
// sets it to its node's clock (package node/clock); elsewhere it is the system clock.
package clustertime

import (
	"sync/atomic"
	"time"
)

var source atomic.Pointer[func() time.Time]

// Use makes now the source of [Now] until restore is called.
func Use(now func() time.Time) (restore func()) {
	previous := source.Swap(&now)
	return func() { source.Store(previous) }
}

// Now returns the cluster's time. It never blocks.
func Now() time.Time {
	if now := source.Load(); now != nil {
		return (*now)()
	}
	return time.Now()
}

// Since returns the cluster time that has passed since t.
func Since(t time.Time) time.Duration { return Now().Sub(t) }
