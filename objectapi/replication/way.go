package replication

import (
	"context"
	"sync"
	"time"
)

// linkLife is after how long a destination is asked anew, and a changed target is noticed.
const linkLife = time.Minute

// way is the link that the workers of a lane share.
type way struct {
	mu    sync.Mutex // held while connecting
	link  *link
	err   error     // why there is none
	until time.Time // when either is out of date
}

// unreachable is the error of connecting.
type unreachable struct{ error }

func (w *way) open(ctx context.Context, r *run, arn string) (*link, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r.Now().Before(w.until) {
		return w.link, w.err
	}
	w.close()
	if w.link, w.err = r.connect(ctx, arn); w.err != nil {
		w.err, w.until = unreachable{w.err}, r.Now().Add(minBackoff)
	} else {
		w.until = r.Now().Add(linkLife)
	}
	return w.link, w.err
}

// doubt has the destination asked anew, which shows whether it is down.
func (w *way) doubt(l *link) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.link == l {
		w.until = time.Time{}
	}
}

// close closes the connections that are not in use. Requests that run go on.
func (w *way) close() {
	if w.link != nil {
		w.link.close()
	}
}
