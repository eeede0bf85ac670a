package store

import "context"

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
	NameDevice     NameKind = 16 // the MFA device of a user

	NameUser            NameKind = 17 // this and the next six are what IAM has in an account
	NameGroup           NameKind = 18
	NameRole            NameKind = 19
	NamePolicy          NameKind = 20
	NameInstanceProfile NameKind = 21
	NameProvider        NameKind = 22 // of identities, by OIDC or SAML
	NameAccountAlias    NameKind = 23
)

// NameState is where a name is in its life.
type NameState uint8

// The states. Numbers are stored.
const (
	NameActive   NameState = 0
	NameDeleting NameState = 1 // no new contents; goes back to active or away
)

// Name is one entry of the cluster's registry. Buckets, families of volumes and
// filesystems own a namespace, the others do not.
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

	// UpdateName replaces Owner, State and Attrs of the entry if its Gen is
	// still n.Gen, else [KindConflict]. It returns the new entry.
	UpdateName(ctx context.Context, n Name) (Name, error)

	// DeleteName removes the entry if its Gen is still gen, else [KindConflict].
	DeleteName(ctx context.Context, kind NameKind, name string, gen uint64) error
}
