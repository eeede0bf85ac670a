// Package rollcall keeps a lost node from delaying every question that is put to all nodes.
package rollcall

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// silentPatience is what a process gets to answer if the cluster has not heard from it for seconds.
const silentPatience = 200 * time.Millisecond

// Context bounds a call to one of [store.Peers.Everyone]. It ends soon if peers knows that the
// process is silent.
func Context(ctx context.Context, peers store.Peers, process string) (context.Context, context.CancelFunc) {
	if Silent(peers, process) {
		return context.WithTimeout(ctx, silentPatience)
	}
	return context.WithCancel(ctx)
}

// Silent reports whether peers knows that the cluster has not heard from a process's node for seconds.
func Silent(peers store.Peers, process string) bool {
	p, ok := peers.(interface{ Silent(process string) bool })
	return ok && p.Silent(process)
}

// SilentNow is [Silent], but false if that knowledge is itself seconds old.
func SilentNow(peers store.Peers, process string) bool {
	p, ok := peers.(interface{ Current() bool })
	return ok && p.Current() && Silent(peers, process)
}
