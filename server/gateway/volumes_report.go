package gateway

// JournalReplicas returns the sets of disks that hold unflushed writes of this process's volumes,
// and the sets that those volumes may write to next.
func (v *Volumes) JournalReplicas() (unflushed, open [][]uint32) { return v.host.JournalReplicas() }
