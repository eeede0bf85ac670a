package inventory

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	stateFormat = 1
	// maxState is what a turn holds, in bytes.
	maxState = 64 << 10
)

// state is that of a bucket's turn, stored as JSON. It knows a configuration by
// its fingerprint, so one that is changed begins anew, and at once.
type state struct {
	Format  int                   `json:"format"`
	Due     map[string]store.Time `json:"due"`
	Current *progress             `json:"current,omitempty"`
}

// progress is how far a report has come.
type progress struct {
	Config string     `json:"config"`
	Began  store.Time `json:"began"`
	Files  []file     `json:"files"`
	// Listed tells that Files are all. Until then, the next begins behind this version.
	Listed       bool              `json:"listed"`
	After        []byte            `json:"after"`
	AfterVersion machine.VersionID `json:"afterVersion"`
}

// file is a data file that was written.
type file struct {
	Size int    `json:"n"`
	MD5  []byte `json:"md5"`
}

func fingerprint(doc []byte) string {
	sum := sha256.Sum256(doc)
	return hex.EncodeToString(sum[:8])
}

func parseState(b []byte) (*state, error) {
	s := &state{Format: stateFormat}
	if len(b) > 0 && (json.Unmarshal(b, s) != nil || s.Format != stateFormat) {
		return nil, store.Errorf(store.KindUnknownFormat, "inventory", "the saved state is not of format %d; a newer version of Cairn may have written it", stateFormat)
	}
	return s, nil
}

// encode returns nil, which leaves the saved state as it is, if the list of files
// has outgrown a turn. That takes about a thousand; the report goes on, and after
// a crash it does so from the last file that fitted.
func (s *state) encode() []byte {
	b, _ := json.Marshal(s) // it has nothing that JSON cannot hold
	if len(b) > maxState {
		return nil
	}
	return b
}

// adopt forgets what is not among the enabled configurations, and returns those by
// their fingerprints. In order, the one under way comes first.
func (s *state) adopt(configs []bucket.Entry[Config]) (order []string, enabled map[string]*Config) {
	due, current := s.Due, s.Current
	s.Due, s.Current, enabled = map[string]store.Time{}, nil, map[string]*Config{}
	for _, e := range configs {
		if !*e.Value.IsEnabled {
			continue
		}
		id := fingerprint(e.Doc)
		enabled[id], s.Due[id] = e.Value, due[id]
		if current != nil && current.Config == id {
			s.Current, s.Due[id], order = current, 0, slices.Insert(order, 0, id)
		} else {
			order = append(order, id)
		}
	}
	return order, enabled
}
