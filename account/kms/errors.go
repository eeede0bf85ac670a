package kms

import (
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// Reasons of errors.
const (
	ReasonKey      = "key"        // [NotFound] no such key
	ReasonKeyState = "key-state"  // [Denied] the key's state forbids it; see [ErrDisabled]
	ReasonAccess   = "key-access" // [Denied] neither policies nor grants allow it to the caller
	ReasonSealed   = "sealed"     // [Corrupt] not what the key sealed, or for something else
	ReasonAlias    = "alias"      // [Invalid] not what a user may call a key
)

// ErrDisabled is the cause of a [ReasonKeyState] if the key is [Disabled].
var ErrDisabled = errors.New("the key is disabled")

func noKey(name string) error {
	return &store.Error{Op: "find key", Kind: store.KindNotFound, Reason: ReasonKey, Resource: name, Hint: "see: cairn key list"}
}

// unusable is the error of a key whose state does not allow something.
func (k *Key) unusable() error {
	e := &store.Error{Op: "use key", Kind: store.KindDenied, Reason: ReasonKeyState, Resource: k.ID, Err: fmt.Errorf("the key is %v", k.State)}
	if k.State == Disabled {
		e.Err = ErrDisabled
	}
	if k.State != Enabled {
		e.Hint = "enable it with: cairn key enable " + k.ID
	}
	return e
}

func notSealed(id string) error {
	return &store.Error{
		Op: "decrypt", Kind: store.KindCorrupt, Reason: ReasonSealed, Resource: id,
		Hint: "the ciphertext was modified, or was encrypted with a different key or context",
	}
}
