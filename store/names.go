package store

import (
	"context"
	"fmt"
)

// NameKind is a space of names. Names are unique within their kind.
type NameKind uint8

// The kinds. Numbers are stored.
const (
	NameBucket     NameKind = 1
	NameVolume     NameKind = 2
	NameFilesystem NameKind = 3
	NameAccount    NameKind = 4
	NameAccessKey  NameKind = 5
	NameExport     NameKind = 6  // what a user calls a volume
	NameBlock      NameKind = 7  // what the block service keeps of its users
	NameKey        NameKind = 8  // a key that data keys are sealed under
	NameKeyAlias   NameKind = 9  // what people call such a key
	NameTarget     NameKind = 10 // a place outside the cluster that S3 sends to
	NameBatchJob   NameKind = 14 // a job of S3 Batch Operations
	NameDevice     NameKind = 16 // an MFA device

	NameUser            NameKind = 17 // this and the next six are what IAM has in an account
	NameGroup           NameKind = 18
	NameRole            NameKind = 19
	NamePolicy          NameKind = 20
	NameInstanceProfile NameKind = 21
	NameProvider        NameKind = 22 // of identities, by OIDC or SAML
	NameAccountAlias    NameKind = 23

	NameTable  NameKind = 30 // sorted rows that a service keeps of its own
	NameTrails NameKind = 31 // the trails of an account, by its number
	NameAudit  NameKind = 32 // what all trails share: their index, and the key that signs digests
	NameLedger NameKind = 40 // what orders the changes of an account's IAM, by its number
	NameKeyUse NameKind = 41 // when an access key was used last

	NameJoinToken    NameKind = 42 // one that is revoked or used up
	NameMetricsToken NameKind = 43 // its generation
	NameSignOuts     NameKind = 44 // the ended console sessions of a principal
	NameOffsite      NameKind = 56 // the state of the off-site backup
)

// NameState is where a name is in its life.
type NameState uint8

// The states. Numbers are stored.
const (
	NameActive   NameState = 0
	NameDeleting NameState = 1 // no new contents; goes back to active or away
)

// Name is one entry of the cluster's registry. Buckets, families of volumes,
// filesystems and tables own a namespace, the others do not.
type Name struct {
	Kind    NameKind
	Name    string
	ID      uint64 // unique in the kind, never reused; given by CreateName
	Owner   string // canonical id of the owning user; the user's name of an access key; the key of an alias
	State   NameState
	Gen     uint64 // counts the changes; given by the registry
	Created Time
	Attrs   []byte // the service's own settings, opaque here; at most 256 KiB
}

// Names is the registry. Every mutation is durable in the root group when it
// returns, and the local copy that Lookup reads has it by then.
type Names interface {
	// CreateName adds n (ID, Gen and Created are filled in). If the name is
	// taken the error is [KindExists] and the result is the entry that has it.
	CreateName(ctx context.Context, n Name) (Name, error)

	// Lookup answers from this node's copy of the registry, which follows the
	// root within milliseconds; a name the copy does not have is asked of the
	// root, so a name made elsewhere is never missed. Absent: [KindNotFound].
	Lookup(ctx context.Context, kind NameKind, name string) (Name, error)

	// ReadName answers linearizably from the root.
	ReadName(ctx context.Context, kind NameKind, name string) (Name, error)

	// ListNames returns up to limit entries of the kind in byte order of their
	// names, after the name after; an owner, if not empty, selects. It is
	// linearizable.
	ListNames(ctx context.Context, kind NameKind, owner, after string, limit int) ([]Name, error)

	// CountNames returns how many entries of the kind an owner has in this node's copy.
	CountNames(ctx context.Context, kind NameKind, owner string) (int, error)

	// UpdateName replaces Owner, State and Attrs of the entry if its Gen is
	// still n.Gen, else [KindConflict]. It returns the new entry.
	UpdateName(ctx context.Context, n Name) (Name, error)

	// DeleteName removes the entry if its Gen is still gen, else [KindConflict].
	DeleteName(ctx context.Context, kind NameKind, name string, gen uint64) error

	// CommitNames makes all of the changes or none, in one linearizable step. If any
	// entry is not as its change expects the error is [KindConflict]. Other errors:
	// those of [CheckNameChanges].
	CommitNames(ctx context.Context, changes ...NameChange) error
}

// NameOp is what a [NameChange] does to an entry.
type NameOp uint8

// The operations. Numbers are stored.
const (
	NameCheck  NameOp = 0 // nothing: the entry only has to be as expected
	NamePut    NameOp = 1 // creates it, or replaces its Owner, State and Attrs
	NameDelete NameOp = 2
)

// NameChange is one part of a transaction on the registry. It expects that the entry of
// Name's Kind and Name has Name's ID and Gen; if these are zero, that there is none. So an
// entry that was deleted and made again is never taken for the one that was read.
type NameChange struct {
	Op   NameOp
	Name Name
}

// The bounds of the registry.
const (
	MaxNameLength  = 255       // bytes
	MaxNameAttrs   = 256 << 10 // bytes
	MaxNameChanges = 256       // in one transaction
	MaxCommitBytes = 768 << 10 // of the names of a transaction, and the owners and attributes that it puts
)

// CheckNameChanges refuses a transaction that no registry takes. It is [KindTooLarge] beyond
// the bounds; [KindInvalid] if a name is empty or stands twice, or if an entry is to be
// deleted that is expected to be absent.
func CheckNameChanges(changes []NameChange) error {
	const op = "commit names"
	if len(changes) > MaxNameChanges {
		return Errorf(KindTooLarge, op, "%d changes; the limit is %d", len(changes), MaxNameChanges)
	}
	type key struct {
		kind NameKind
		name string
	}
	seen, size := make(map[key]bool, len(changes)), 0
	for _, c := range changes {
		n := c.Name
		k := key{n.Kind, n.Name}
		if n.Name == "" || len(n.Name) > MaxNameLength || seen[k] || c.Op > NameDelete || c.Op == NameDelete && n.ID == 0 {
			return &Error{Op: op, Kind: KindInvalid, Resource: fmt.Sprintf("%.80q", n.Name)}
		}
		seen[k] = true
		size += len(n.Name)
		if c.Op != NamePut {
			continue
		}
		if len(n.Attrs) > MaxNameAttrs {
			return &Error{Op: op, Kind: KindTooLarge, Resource: n.Name, Hint: "attributes may have 256 KiB"}
		}
		size += len(n.Owner) + len(n.Attrs)
	}
	if size > MaxCommitBytes {
		return Errorf(KindTooLarge, op, "%d bytes; the limit is %d", size, MaxCommitBytes)
	}
	return nil
}
