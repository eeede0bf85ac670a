package mount

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/store"
)

var errCrashed = errors.New("the mount process crashed")

// Recover returns a mount that continues the session of a process that crashed, from the records of
// that one's [Config.StateTable]. cfg.Store must reject the old process's commands once it has run one
// of its own. ids are those of the files that are still open; the result has nil for an unknown one.
// Recover waits for the cluster, and can be repeated. The mount is paused, as after [Continue].
func Recover(ctx context.Context, cfg Config, records handover.Records, ids []uint64) (*FS, []File, error) {
	r := readWreck(records, ids)
	r.st.Lease = cfg.withDefaults().Lease
	if err := r.settle(ctx, machine.NewClient(cfg.Store, cfg.FS)); err != nil {
		return nil, nil, err
	}
	fs, open := Continue(cfg, &r.st)
	fs.listener.holdUntil = time.Now().Add(maxFresh)
	files := make([]File, len(ids))
	for i, f := range open {
		files[r.places[i]] = f
	}
	for _, n := range r.st.Pages {
		fs.log.Error("uncommitted changes to a file were lost in the crash", "inode", n)
	}
	if len(r.st.Lost) > 0 {
		fs.log.Error("the mount accepts no more changes until it is mounted again", "err", fs.behind.lost())
	}
	return fs, files, nil
}

// wreck is what a crashed process has left.
type wreck struct {
	st     State
	places []int                // of st.Files, in the ids
	queued map[machine.Ino]bool // open files that went through the commit queue, and may not exist
	waits  []machine.SetLock
}

func readWreck(records handover.Records, ids []uint64) *wreck {
	r := &wreck{queued: make(map[machine.Ino]bool)}
	st := &r.st
	queue := records[handover.Key{Kind: recordQueue}]
	acknowledged, ended := queue[0], queue[1]
	st.Session = machine.SessionID(records[handover.Key{Kind: recordSession}][0])
	st.Unlisted = true
	if acknowledged > ended || queue[2] != 0 {
		st.Lost = encodeError(notKept("acknowledged operations are lost", errCrashed, "unmount, mount again and repeat the work"))
	}
	handles := make(map[uint64]handover.Key)
	closed := make(map[machine.Ino]bool)
	unreported := make(map[machine.Ino]bool)
	for k, v := range records {
		switch n := machine.Ino(k.A); k.Kind {
		case recordHandle:
			handles[k.A], closed[machine.Ino(k.B)] = k, true
		case recordClosed:
			closed[n] = true
		case recordInode:
			if v[0]&1 != 0 || v[0]>>1 > v[2] {
				unreported[n] = true
			}
		case recordLock, recordFlock:
			st.Locks = append(st.Locks, HeldLock{n, k.B, k.Kind == recordFlock})
		case recordWait:
			r.waits = append(r.waits, machine.SetLock{Ino: machine.Ino(k.B), Unlock: true, Wait: true, Lock: machine.Lock{
				Session: st.Session, Owner: v[0], Start: v[1], End: v[2], Kind: machine.LockKind(v[3] >> 1), Write: v[3]&1 != 0, PID: uint32(v[4]),
			}})
		}
	}
	damaged := maps.Clone(unreported)
	for i, id := range ids {
		k, ok := handles[id]
		if !ok {
			continue
		}
		no := machine.Ino(k.B)
		h, n := records[k], records[inodeKey(recordInode, no)]
		f := OpenFile{
			Ino: no, Who: machine.Caller{UID: uint32(h[1] >> 32), GID: uint32(h[1])}, Flags: uint32(h[0]),
			Lost: h[2] != n[1], Temporary: n[4] != 0,
		}
		if n[0] != h[3]<<1 || n[3] > ended {
			f.Failed, damaged[no] = encodeError(lostInCrash(no)), true
			delete(unreported, no) // it stays unreported through this file
		}
		if h[4] != 0 {
			f.Uncreated = encodeError(uncreatedInCrash(no))
		}
		r.queued[no] = n[3] != 0
		delete(closed, no)
		st.Files = append(st.Files, f)
		r.places = append(r.places, i)
	}
	if _, dropped := records[handover.Key{Kind: recordDropped}]; dropped || len(unreported) > 0 {
		st.Dropped = encodeError(notKept("bytes written to closed files are lost", errCrashed, "no application received this error; see the mount's log"))
	}
	st.Closed = slices.DeleteFunc(slices.Collect(maps.Keys(closed)), machine.Ino.Past)
	st.Pages = slices.Collect(maps.Keys(damaged)) // the kernel has the lost bytes in its cache
	return r
}

func lostInCrash(n machine.Ino) error {
	return notKept("uncommitted changes to "+n.String()+" are lost", errCrashed, "write the file again")
}

func uncreatedInCrash(n machine.Ino) error {
	return notKept(n.String()+" was not created", errCrashed, "create it again")
}

// settle announces the open files, which also ends the old process's commands, and takes its
// waiters out of the queues of locks: those that are still alive ask again. If the session is over
// or the mount is denied, the first renewal finds that too.
func (r *wreck) settle(ctx context.Context, rows *machine.Client) error {
	if r.st.Session == noSession {
		return nil
	}
	open := slices.DeleteFunc(slices.Collect(maps.Keys(r.queued)), machine.Ino.Past)
	gone := make(map[machine.Ino]bool)
	announced := true
	for first := true; announced && (first || len(open) > 0); first = false {
		page := open[:min(len(open), machine.MaxPage)]
		open = open[len(page):]
		a, err := ask(ctx, func(ctx context.Context) (*machine.Announced, error) {
			return rows.Announce(ctx, &machine.Announce{Session: r.st.Session, Open: page})
		})
		announced = err == nil
		if !announced && !rejected(err) {
			return err
		}
		for _, n := range a.Stale {
			gone[n] = true
		}
	}
	for i := range r.st.Files {
		f := &r.st.Files[i]
		f.Announced = announced && !f.Ino.Past()
		if gone[f.Ino] && r.queued[f.Ino] {
			f.Uncreated = encodeError(uncreatedInCrash(f.Ino))
		}
	}
	for i := range r.waits {
		_, err := ask(ctx, func(ctx context.Context) (*machine.Locked, error) { return rows.SetLock(ctx, &r.waits[i]) })
		if err != nil && !rejected(err) {
			return err
		}
	}
	return nil
}

func rejected(err error) bool {
	return store.ReasonOf(err) == machine.ReasonSession || store.Is(err, store.KindDenied)
}
