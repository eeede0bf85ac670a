package remote

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/remote/protocol"
)

// attempt is what is known of a sign-in, as far as it has got.
type attempt struct {
	client                  string // as the client calls itself
	filesystem, accessPoint string // as they were asked for
	claimed                 string // the access key
	who                     *iam.Identity
	found                   *catalog.Filesystem // nil: it was not
	mount                   *guard.Mount        // nil: it was refused
}

const (
	// recordEvery is how often the same sign-in is recorded again: a mount renews its token every few
	// minutes, and one that is refused tries with every call.
	recordEvery = time.Hour
	// maxRecorded bounds the sign-ins that are remembered for that.
	maxRecorded = 1 << 16
)

// recorded has how the last sign-in of each client has ended.
type recorded struct {
	mu    sync.Mutex
	since time.Time
	by    map[[sha256.Size]byte][sha256.Size]byte
}

// news reports whether an outcome is another than the client's last, and notes it.
func (r *recorded) news(client, outcome string, now time.Time) bool {
	k, v := sha256.Sum256([]byte(client)), sha256.Sum256([]byte(outcome))
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.since).Abs() >= recordEvery || len(r.by) >= maxRecorded {
		r.since, r.by = now, map[[sha256.Size]byte][sha256.Size]byte{}
	}
	last := r.by[k]
	r.by[k] = v
	return last != v
}

// record tells the audit of a sign-in, under the name that Amazon EFS has for it.
func (s *Server) record(ctx context.Context, c *call, a *attempt, err error) {
	if s.cfg.Audit == nil {
		return
	}
	input := map[string]any{"fileSystem": a.filesystem}
	e := &audit.Call{Service: protocol.Service, Name: "NewClientConnection", Who: a.who, Input: input}
	e.Over(c.request)
	e.Fail(err)
	if a.accessPoint != "" {
		input["accessPointId"] = a.accessPoint
	}
	if a.who != nil {
		e.AccessKey = a.who.AccessKey
	} else {
		e.AccessKey = a.claimed
	}
	if f := a.found; f != nil {
		e.Touch(f.ARN(s.cfg.Region), f.Owner)
	}
	if m := a.mount; err == nil {
		if m.AccessPoint != "" {
			e.Touch(a.found.AccessPointARN(s.cfg.Region, m.AccessPoint), m.Owner)
		}
		e.Additional = map[string]any{"permissions": map[string]any{"ClientMount": true, "ClientWrite": !m.ReadOnly, "ClientRootAccess": !m.Squash}}
	}
	what := a.filesystem
	if a.found != nil { // it is asked for by its id first, and then by its name
		what = a.found.ID()
	}
	client := fmt.Sprintf("%q", []string{a.client, hostOf(e.Remote), what, a.accessPoint})
	if s.recorded.news(client, fmt.Sprint(e.AccessKey, e.ErrorCode, e.Additional), s.cfg.Clock()) {
		s.cfg.Audit.Record(ctx, e)
	}
}
