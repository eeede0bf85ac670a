package filebucket

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// guarded are the rows of an exposed directory. They refuse an S3 caller what is denied to its mounts.
type guarded struct {
	store.Rows
	guard *guard.Guard
	root  bool // the bucket's user is the superuser
}

// Do implements [store.Rows].
func (g guarded) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if err := g.forbids(ctx, ns, guard.ActionMount, guard.ActionWrite); err != nil {
		return nil, err
	}
	return g.Rows.Do(ctx, ns, key, cmd, placed...)
}

// Ask implements [store.Rows].
func (g guarded) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if err := g.forbids(ctx, ns, guard.ActionMount); err != nil {
		return nil, err
	}
	return g.Rows.Ask(ctx, ns, key, query)
}

// Forbids implements [s3api.Directories].
func (d *Directories) Forbids(ctx context.Context, directory []byte, write bool) error {
	at, err := Decode(directory)
	if err != nil {
		return err
	}
	actions := []string{guard.ActionMount}
	if write {
		actions = append(actions, guard.ActionWrite)
	}
	return guarded{guard: d.guard, root: IsRoot(at.By)}.forbids(ctx, at.FS, actions...)
}

func (g guarded) forbids(ctx context.Context, ns store.NS, actions ...string) error {
	if g.root {
		actions = append(actions, guard.ActionRoot)
	}
	who, from, _ := iam.CallerOf(ctx) // without one, the denials for everyone hold
	err := g.guard.Forbids(ctx, ns, who, from, actions...)
	switch {
	case store.ReasonOf(err) == iam.ReasonUnauthorized:
		return s3err.Msg(s3err.AccessDenied, errors.Unwrap(err).Error())
	case store.Is(err, store.KindNotFound):
		return &store.Error{Op: "find filesystem", Kind: store.KindNotFound, Reason: machine.ReasonDeleted}
	}
	return err
}
