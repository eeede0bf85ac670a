package store

import "errors"

// ErrUnconfirmed is in the [KindNotFound] of a blob that one disk has deleted and others may still
// have. If its owner refers to it, a restore or a recovery has discarded the deletion, so nothing
// may be given up for this error.
var ErrUnconfirmed = errors.New("a disk has deleted it, and others did not respond")
