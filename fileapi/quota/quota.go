// Package quota holds an account to the bytes that all its filesystems together may have
// (iam.Quota.FileBytes).
//
// # Contract
//
// Filesystems are in different groups, so no command can know the sum. Each node adds it up when
// something is to be written and its last sum is older than [every], and refuses what brings data
// while the sum has reached the quota. So an account gets beyond it by what it writes in that time,
// and may write again that long after it has made room. What is counted is what `cairn fs du` tells.
//
// Nothing runs in the background, and for an account without a quota nothing is counted. What cannot
// be found out, because a group is away, stays as it was last known: a quota takes no data down.
package quota

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/store"
)

const (
	// every is how long a sum counts.
	every = 2 * time.Second
	// askTime is how long a write waits for an answer of the registry, or for all filesystems.
	askTime = 2 * time.Second
	// awayTime is how long the registry is not asked again when it has not answered.
	awayTime = 30 * time.Second
	// askMost is how many filesystems are asked at once.
	askMost = 16
)

// Meter knows how much accounts have. Its methods may be called concurrently.
type Meter struct {
	files    *catalog.Catalog
	accounts *iam.Service
	now      func() time.Time
	away     atomic.Int64 // until when the registry is not asked, in Unix nanoseconds
	sums     sync.Map     // canonical id to *sum, of accounts with a quota
	owners   sync.Map     // store.NS to canonical id, which never changes
}

// sum is what the filesystems of an account have.
type sum struct {
	bytes atomic.Int64

	mu    sync.Mutex // held while they are counted
	at    time.Time
	files []*counted
}

type counted struct {
	*catalog.Filesystem
	bytes uint64
}

// New returns a meter of the filesystems in a store.
func New(s store.Store, accounts *iam.Service, now func() time.Time, log *slog.Logger) *Meter {
	return &Meter{files: catalog.New(s, log), accounts: accounts, now: now}
}

// Limit returns the bytes that an account may have; 0: any number.
func (m *Meter) Limit(ctx context.Context, owner string) int64 {
	var s iam.Settings
	m.ask(ctx, func(ctx context.Context) (err error) {
		s, err = m.accounts.Settings(ctx, owner)
		return err
	})
	return s.Quota.FileBytes
}

// ask runs f, which may have to ask the root. While that is away it gets no time for it.
func (m *Meter) ask(ctx context.Context, f func(context.Context) error) {
	wait := askTime
	if m.now().UnixNano() < m.away.Load() {
		wait = 0
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), wait)
	defer cancel()
	if err := f(ctx); err != nil && wait > 0 && !store.Is(err, store.KindNotFound) {
		m.away.Store(m.now().Add(awayTime).UnixNano())
	}
}

// Check refuses more data if an account has reached a limit, as [Meter.Limit] has told it. The error
// is [store.KindNoSpace] with [machine.ReasonQuota].
func (m *Meter) Check(ctx context.Context, owner string, limit int64) error {
	if limit == 0 {
		return nil
	}
	v, _ := m.sums.LoadOrStore(owner, &sum{})
	s := v.(*sum)
	if s.mu.TryLock() { // else another call counts, and this one does not wait for it
		if m.now().Sub(s.at).Abs() >= every {
			m.countLocked(ctx, owner, s)
		}
		s.mu.Unlock()
	}
	if used := s.bytes.Load(); used >= limit {
		return &store.Error{
			Op: "write", Kind: store.KindNoSpace, Reason: machine.ReasonQuota, Resource: fmt.Sprintf("account %s with %d of %d bytes in files", iam.AccountID(owner), used, limit),
			Hint: "remove files, or ask for a larger account quota",
		}
	}
	return nil
}

func (m *Meter) countLocked(ctx context.Context, owner string, s *sum) {
	m.ask(ctx, func(ctx context.Context) error {
		all, err := m.files.List(ctx, owner)
		if err == nil {
			s.files = carried(all, s.files)
		}
		return err
	})
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTime)
	defer cancel()
	parallel.Do(askMost, s.files, func(f *counted) {
		space, err := m.files.Rows(f.Filesystem).Space(ctx, machine.Root)
		if err == nil {
			f.bytes = space.Used.Bytes
		}
	})
	var bytes uint64
	for _, f := range s.files {
		bytes += f.bytes
	}
	s.bytes.Store(int64(bytes))
	s.at = m.now()
}

// carried returns the filesystems that count, with what was known of them.
func carried(all []*catalog.Filesystem, known []*counted) (files []*counted) {
	bytes := make(map[store.NS]uint64, len(known))
	for _, f := range known {
		bytes[f.NS] = f.bytes
	}
	for _, f := range all {
		if !f.Deleting {
			files = append(files, &counted{f, bytes[f.NS]})
		}
	}
	return files
}
