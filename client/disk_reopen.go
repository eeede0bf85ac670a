package client

import "context"

// ReopenDisk uses a failed disk, or the disk of a removed node, again. It returns when the disk
// serves; [Client.ListDiskScrubs] shows how far its shards are verified.
func (c *Client) ReopenDisk(ctx context.Context, req ReopenDiskRequest) (*ReopenedDisk, error) {
	return fetch[ReopenedDisk](ctx, c, newRequest("POST /v1/disks/reopen").json(req).unbounded())
}

// ReopenDiskRequest identifies a disk by a running node and a path on it.
type ReopenDiskRequest struct {
	Node string `json:"node"`
	Path string `json:"path"`
}

// ReopenedDisk is the result of [Client.ReopenDisk].
type ReopenedDisk struct {
	Node string `json:"node"`
	Path string `json:"path"`
	Disk uint32 `json:"disk"`
}
