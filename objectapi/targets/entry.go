package targets

import (
	"encoding/json"
	"strings"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

// entryFormat is the first byte of a target's attributes; an [entry] in JSON follows.
const entryFormat = 1

// entry is a target as it is stored.
type entry struct {
	Kind    Kind     `json:"kind"`
	Address string   `json:"address"`
	Secrets []string `json:"secrets,omitempty"`
	CA      string   `json:"ca,omitempty"`
	Sealed  []byte   `json:"sealed"` // a [sealed] in JSON
}

type sealed struct {
	URL     string            `json:"url"`
	Secrets map[string]string `json:"secrets,omitempty"`
}

// use has all that decides who is given the secrets, and is not sealed itself.
func (e *entry) use(name string) kms.Use {
	return kms.Use{Context: kms.Context{"target": name, "kind": string(e.Kind), "ca": e.CA}}
}

func (e *entry) encode() []byte {
	b, _ := json.Marshal(e) // strings and bytes
	return append([]byte{entryFormat}, b...)
}

func decode(n store.Name) (Info, *entry, error) {
	name := strings.TrimPrefix(n.Name, n.Owner+"/")
	if len(n.Attrs) > 0 && n.Attrs[0] != entryFormat {
		return Info{}, nil, &store.Error{Op: "read target", Kind: store.KindUnknownFormat, Resource: name, Hint: "it was added by a newer version; upgrade this node"}
	}
	e := &entry{}
	if len(n.Attrs) == 0 || json.Unmarshal(n.Attrs[1:], e) != nil {
		return Info{}, nil, corrupt(n)
	}
	return Info{
		Owner: n.Owner, Name: name, Kind: e.Kind, Address: e.Address, Secrets: e.Secrets,
		Created: n.Created, Revision: [2]uint64{n.ID, n.Gen},
	}, e, nil
}

func corrupt(n store.Name) error {
	return &store.Error{Op: "read target", Kind: store.KindCorrupt, Resource: n.Name, Hint: "add it again with --replace"}
}
