package machine

import "strings"

// ScratchPrefix begins the name of a directory that Cairn makes to prepare a copy or another directory.
const ScratchPrefix = ".clone-"

// IsScratch reports whether an entry of the trash was a scratch directory, which users are not shown.
func (r *Removal) IsScratch() bool {
	return r.Remover.Creates && r.Attr.Type == TypeDir && strings.HasPrefix(r.Name, ScratchPrefix)
}
