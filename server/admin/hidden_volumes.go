package admin

import (
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
)

// ownerWait bounds the search for the owners of the volumes in a report, which has to work without metadata.
const ownerWait = time.Second

var volumeIDs = regexp.MustCompile(`\bvol-[0-9a-f]{17}\b`)

// hideVolumes returns a report on the cluster's health as the caller may see it. One who reaches
// only its own account gets the ids of the volumes that are known to be that account's.
func (s *Server) hideVolumes(r *http.Request, report any) (any, error) {
	scope := scopeOf(r)
	if scope == control.Operator {
		return report, nil
	}
	text, err := json.Marshal(report)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), ownerWait)
	defer cancel()
	shown := map[string]string{}
	return json.RawMessage(volumeIDs.ReplaceAllStringFunc(string(text), func(id string) string {
		if shown[id] == "" {
			shown[id] = "vol-hidden"
			if s.ownsVolume(ctx, scope, id) {
				shown[id] = id
			}
		}
		return shown[id]
	})), nil
}

func (s *Server) ownsVolume(ctx context.Context, owner, name string) bool {
	volumes, err := s.volumes()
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
