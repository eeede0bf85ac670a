package gateway

// JournalReplicas returns the sets of disks that hold unflushed writes of this process's volumes.
func (v *Volumes) JournalReplicas() [][]uint32 { return v.host.JournalReplicas() }
