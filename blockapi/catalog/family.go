package catalog

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Family is an entry of the registry that gives volumes a namespace.
type Family struct {
	NS    store.NS
	entry store.Name
}

func familyOf(n store.Name) Family { return Family{store.MakeNS(store.KindBlock, n.ID), n} }

// CreateFamily makes a family for a user's first volume in it. The same user with
// the same token, if there is one, gets the same family again. Call
// [Catalog.Keep] when the volume is there.
func (c *Catalog) CreateFamily(ctx context.Context, owner, token string) (Family, error) {
	n, err := c.names.CreateName(ctx, store.Name{Kind: store.NameVolume, Name: familyName(owner, token), Owner: owner})
	if store.Is(err, store.KindExists) && n.ID != 0 {
		err = nil
	}
	return familyOf(n), err
}

// FamilyOf returns the family that [Catalog.CreateFamily] made for a token, which is not
// empty. Error: [store.KindNotFound].
func (c *Catalog) FamilyOf(ctx context.Context, owner, token string) (store.NS, error) {
	n, err := c.names.ReadName(ctx, store.NameVolume, familyName(owner, token))
	return familyOf(n).NS, err
}

// familyName is random, or follows from the token.
func familyName(owner, token string) string {
	var b [16]byte
	if token == "" {
		rand.Read(b[:]) // never fails
	} else {
		sum := sha256.Sum256([]byte(owner + "\x00" + token))
		copy(b[:], sum[:])
	}
	return hex.EncodeToString(b[:])
}

// Keep makes sure that a family that has got its first volume is not being
// removed as empty. If it fails, nobody may be told of the volume.
func (c *Catalog) Keep(ctx context.Context, f Family) error {
	for {
		n, err := c.names.ReadName(ctx, store.NameVolume, f.entry.Name)
		switch {
		case err == nil && n.ID != f.entry.ID, store.Is(err, store.KindNotFound):
			return &store.Error{Op: "create volume", Kind: store.KindUnavailable, Resource: f.entry.Name, Hint: "the source volume and its snapshots were removed during the request; try again"}
		case err != nil || n.State == store.NameActive:
			return err
		}
		n.State = store.NameActive
		if _, err := c.names.UpdateName(ctx, n); !lost(err) {
			return err
		}
	}
}

// settle is how long a new family is left alone: its first volume is being made.
const settle = time.Hour

// retire removes a family if nothing is left in it.
func (c *Catalog) retire(ctx context.Context, f Family) (gone bool, err error) {
	if empty, err := c.empty(ctx, f.NS); err != nil || !empty {
		return false, err
	}
	n := f.entry
	if n.State != store.NameDeleting {
		n.State = store.NameDeleting
		if n, err = c.names.UpdateName(ctx, n); err != nil {
			return false, err
		}
	}
	// Only a look behind the mark counts; see Keep.
	empty, err := c.empty(ctx, f.NS)
	if err != nil {
		return false, err
	}
	if !empty {
		n.State = store.NameActive
		_, err = c.names.UpdateName(ctx, n)
		return false, err
	}
	err = c.names.DeleteName(ctx, store.NameVolume, n.Name, n.Gen)
	return err == nil, err
}

// empty reports whether a family has neither volumes nor snapshots nor data.
func (c *Catalog) empty(ctx context.Context, ns store.NS) (bool, error) {
	vs, err := c.families.Volumes(ctx, ns, 0, 1)
	if err != nil || len(vs.Volumes) > 0 {
		return false, err
	}
	ss, err := c.families.Snapshots(ctx, ns, 0, 0, 1)
	if err != nil || len(ss.Snapshots) > 0 || ss.More {
		return false, err
	}
	f, err := c.families.Family(ctx, ns)
	return err == nil && f.Blobs == 0 && !f.Sweeping, err
}

// gone reports whether a volume is deleted. One in the recycle bin is not.
func (c *Catalog) gone(ctx context.Context, id VolumeID) (bool, error) {
	vs, err := c.families.Volumes(ctx, id.Family, id.Branch-1, 1)
	if store.Is(err, store.KindNotFound) { // its namespace
		return true, nil
	}
	return err == nil && (len(vs.Volumes) == 0 || vs.Volumes[0].Branch != id.Branch), err
}
