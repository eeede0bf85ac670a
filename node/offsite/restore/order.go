package restore

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/store"
)

// orderFile has the order in the directory of the first node, until the restore has finished.
const orderFile = "offsite-restore.json"

// Order says which point a new cluster is restored from.
type Order struct {
	Kit client.OffsiteKit `json:"kit"`
	client.OffsiteSelection
	Era store.Era `json:"generation"` // of the new cluster
	// SkipUnreadable gives up the objects that the target fails to return, instead of waiting for them.
	SkipUnreadable bool `json:"skip_unreadable,omitempty"`
}

// Keys returns those in the kit.
func (o *Order) Keys() (record.Keys, error) {
	var all [][32]byte
	for _, text := range append([]string{o.Kit.Key}, o.Kit.BackupKeys...) {
		key, err := hex.DecodeString(text)
		if err != nil || len(key) != 32 {
			return record.Keys{}, &store.Error{
				Op: "read the recovery kit", Kind: store.KindInvalid, Err: errors.New("a key is not 64 hex digits"), Hint: "use the output of `cairn offsite kit`",
			}
		}
		all = append(all, [32]byte(key))
	}
	return record.Keys{Cluster: all[0], Backup: all[1:]}, nil
}

// Archive opens the kit's target.
func (o *Order) Archive(ctx context.Context) (archive.Archive, error) {
	keys, err := o.Keys()
	if err != nil {
		return archive.Archive{}, err
	}
	s, err := target.Open(ctx, target.Location{URL: o.Kit.Target, Endpoint: o.Kit.Endpoint, Region: o.Kit.TargetRegion, AsOf: o.AsOf})
	if err != nil {
		return archive.Archive{}, err
	}
	return archive.New(s, "", keys)
}

// Find returns the point that the order selects.
func (o *Order) Find(ctx context.Context) (*archive.Point, error) {
	a, err := o.Archive(ctx)
	if err != nil {
		return nil, err
	}
	p, err := a.Find(ctx, o.Point, o.Kit.Cluster)
	if err == nil {
		p.ConfirmDamage(o.SkipUnreadable)
	}
	return p, err
}

// Choose fixes the point and the generation, if the point can be restored.
func (o *Order) Choose(ctx context.Context, p *archive.Point) error {
	view, err := p.View(ctx)
	if err != nil {
		return fmt.Errorf("point %s cannot be restored; choose another with --point: %w", p.ID, err)
	}
	latest, err := p.LatestEra(ctx)
	if err != nil {
		return err
	}
	o.Point = string(p.ID)
	o.Era = max(store.Era(view.Cluster().Era), latest) + 1
	switch {
	case o.Era == 0:
		return store.Errorf(store.KindTooLarge, "restore", "the cluster has used all 255 restore generations")
	case time.Until(p.ID.Time()) > time.Minute:
		return &store.Error{Op: "restore", Kind: store.KindInvalid, Err: fmt.Errorf("point %s is in the future", p.ID), Hint: "set this host's clock"}
	}
	return nil
}

// Save writes the order into a node's directory, durably.
func (o *Order) Save(dir string) error {
	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, orderFile), text, 0o600)
}

// LoadOrder returns the order in a node's directory, or nil.
func LoadOrder(dir string) (*Order, error) {
	text, err := os.ReadFile(filepath.Join(dir, orderFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	o := &Order{}
	return o, json.Unmarshal(text, o)
}

// RemoveOrder deletes the order in a node's directory.
func RemoveOrder(dir string) error { return os.Remove(filepath.Join(dir, orderFile)) }
