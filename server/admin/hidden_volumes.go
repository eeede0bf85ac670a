package admin

import (
	"context"
	"encoding/json"
	"regexp"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
)

// ownerWait bounds the search for the owners of the volumes in a report, which has to work without metadata.
const ownerWait = time.Second

var volumeIDs = regexp.MustCompile(`\bvol-[0-9a-f]{17}\b`)

// hideInReport returns a response, or an error, as the caller may see it. On the routes about the
// cluster, one who reaches only its own account gets the volumes, buckets and filesystems that are
// known to be that account's. c may be nil.
func (c *check) hideInReport(response any) any {
	if c == nil || !c.report || !c.confined() && !c.blind {
		return response
	}
	text, err := json.Marshal(response)
	if err != nil {
		return response // it cannot be sent either
	}
	ctx, cancel := context.WithTimeout(c.ctx, ownerWait)
	defer cancel()
	shown := map[string]string{}
	return json.RawMessage(volumeIDs.ReplaceAllStringFunc(c.hideNames(ctx, string(text)), func(id string) string {
		if shown[id] == "" {
			shown[id] = "vol-hidden"
			if c.ownsVolume(ctx, c.who.CanonicalID, id) {
				shown[id] = id
			}
		}
		return shown[id]
	}))
}

func (x resources) ownsVolume(ctx context.Context, owner, name string) bool {
	volumes, err := x.volumes.get()
	if err != nil {
		return false
	}
	id, err := catalog.ParseVolumeID(name)
	if err != nil {
		return false
	}
	_, err = volumes.Volume(ctx, owner, id)
	return err == nil
}
