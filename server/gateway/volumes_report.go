package gateway

import "github.com/cairn-storage/cairn/blockapi/host"

// Journals describes the journals of this process's volumes.
func (v *Volumes) Journals() host.Journals { return v.host.Journals() }
