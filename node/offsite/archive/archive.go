package archive

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/target"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Archive is a folder of a target, with its keys. Copies may be used concurrently.
type Archive struct {
	Store  target.Store
	Folder string

	keys    record.Keys
	pageKey *offsite.Key // also of manifests
	blobKey *xgcm.Key

	// See [Point.ConfirmDamage].
	witness        PointID
	skipUnreadable bool
}

// New returns an archive. Only writing needs a folder.
func New(s target.Store, folder string, keys record.Keys) (Archive, error) {
	key, err := keyOf(folder, keys)
	if err != nil {
		return Archive{}, err
	}
	return Archive{
		Store: s, Folder: folder, keys: keys, pageKey: pageKeyOf(key),
		blobKey: xgcm.New(sha256.Sum256(append([]byte("cairn off-site blobs\n"), key[:]...))),
	}, nil
}

// Damage is the cause of a [store.KindCorrupt] error about one object.
type Damage struct {
	Name     string
	Missing  bool
	Unlisted bool            // a row needs the blob, but no list protects it from a sweep
	Cause    error           // with which the target has failed to return it, or nil
	Page     *pb.OffsitePage // if it is one
}

func (d *Damage) Error() string {
	if d.Cause != nil {
		return fmt.Sprintf("%s is unreadable: %.200v", d.Name, d.Cause)
	}
	if d.Unlisted {
		return d.Name + " is needed, but the point does not list it"
	}
	if d.Missing {
		return d.Name + " is missing"
	}
	return d.Name + " is damaged"
}

// DamageOf returns the damage that err reports, or nil.
func DamageOf(err error) *Damage {
	d, _ := errors.AsType[*Damage](err)
	return d
}

func damaged(d Damage) error {
	return &store.Error{Op: "read the off-site backup", Kind: store.KindCorrupt, Err: &d}
}

// readTries is how often an object must fail its check to count as damaged, and not just its transfer.
const readTries = 3

// read gets an object and authenticates it with open.
func (a Archive) read(ctx context.Context, name string, open func(sealed []byte) ([]byte, error)) ([]byte, error) {
	var damage Damage
	for range readTries {
		sealed, err := a.Store.Get(ctx, name)
		damage = Damage{Name: name}
		switch {
		case err == nil:
			plain, err := open(sealed)
			if err == nil || store.Is(err, store.KindUnknownFormat) {
				return plain, err
			}
		case store.Is(err, store.KindNotFound):
			damage.Missing = true
		case a.skipUnreadable:
			damage.Cause = err
		default:
			return nil, err
		}
		if err := a.checkWitness(ctx); err != nil {
			return nil, err
		}
	}
	return nil, damaged(damage)
}

// checkWitness fails if the whole target does, so that a failed read says nothing about its object.
func (a Archive) checkWitness(ctx context.Context) error {
	id := a.witness
	if id == "" {
		return nil
	}
	a.witness = ""
	if _, err := a.Point(ctx, id); err != nil {
		return store.Errorf(store.KindUnavailable, "read point", "the target is away, or the point has expired: %v", err)
	}
	return nil
}

var errMalformed = errors.New("malformed")
