package minio

import (
	"encoding/json"
	"errors"
	"path"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/objectapi/authz"
)

// Health is the state of a MinIO's servers.
type Health struct {
	Uptime   time.Duration // of the server that started last; exact to one second
	Degraded bool          // a server or drive is offline, empty or healing
}

// ParseHealth reads the response to the admin call "info".
func ParseHealth(doc []byte) (h Health, err error) {
	var info struct {
		Servers []struct {
			State  string
			Uptime int64
			Drives []struct {
				State   string
				Healing bool
			}
		}
	}
	if json.Unmarshal(doc, &info) != nil || len(info.Servers) == 0 {
		return h, errors.New("the response lists no servers")
	}
	uptime := info.Servers[0].Uptime
	for _, s := range info.Servers {
		uptime = min(uptime, s.Uptime)
		h.Degraded = h.Degraded || s.State != "online"
		for _, d := range s.Drives {
			h.Degraded = h.Degraded || d.State != "ok" || d.Healing
		}
	}
	h.Uptime = time.Duration(uptime) * time.Second
	return h, nil
}

// AllowsEverywhere reports whether the response to the admin call "accountinfo" proves that a key
// may do an action on all buckets. It proves nothing for a service account, which gets its user's response.
func AllowsEverywhere(doc []byte, key, action string) bool {
	var info struct {
		AccountName string
		Policy      struct {
			Statement []struct {
				Effect           string
				Action, Resource []string
				Condition        map[string]any
			}
		}
	}
	if json.Unmarshal(doc, &info) != nil || info.AccountName != key {
		return false
	}
	allowed := false
	for _, s := range info.Policy.Statement {
		named := slices.ContainsFunc(s.Action, func(pattern string) bool {
			matches, _ := path.Match(pattern, action) // MinIO accepts only valid patterns
			return matches
		})
		if s.Effect != "Allow" && (named || len(s.Action) == 0) {
			return false
		}
		allowed = allowed || named && len(s.Condition) == 0 && slices.Contains(s.Resource, authz.ARNPrefix+"*")
	}
	return allowed
}
