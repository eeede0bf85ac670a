package keyguard

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/store"
)

// member is what is known of another node.
type member struct {
	name     string
	keys     []string // nil: not known
	wrapping string
}

// evidence is all that a node decides by.
type evidence struct {
	keys   []string          // its own, in their order; the last one is the derived key
	stored map[string]uint64 // how many stored keys each root key wraps
	lost   []string          // the keys that the operator has given up
	others []member
}

// sides returns the other nodes that are known to have a key, and those that are known to lack it.
func (e *evidence) sides(key string) (have, lack []member) {
	for _, m := range e.others {
		switch {
		case slices.Contains(m.keys, key):
			have = append(have, m)
		case m.keys != nil:
			lack = append(lack, m)
		}
	}
	return have, lack
}

// rejection returns why the node must not serve, or nil.
func (e *evidence) rejection() error {
	for _, m := range e.others {
		for i, key := range m.keys {
			if slices.Contains(e.keys, key) {
				continue
			}
			have, lack := e.sides(key)
			with, without := len(have), 1+len(lack)
			// A key that wraps nothing yet does not outweigh one that does.
			inUse := e.stored[key] > 0 || m.wrapping == key && !e.unwrapsMoreThan(m)
			if inUse && with >= without || i == 0 && with > without {
				return e.lacks(key, have)
			}
		}
	}
	return nil
}

// unwrapsMoreThan reports whether this node has a key that wraps stored keys and that m lacks.
func (e *evidence) unwrapsMoreThan(m member) bool {
	return slices.ContainsFunc(e.keys, func(key string) bool { return e.stored[key] > 0 && !slices.Contains(m.keys, key) })
}

func (e *evidence) lacks(key string, have []member) error {
	hint := fmt.Sprintf("give this node the same encryption settings, key file and CAIRN_ROOT_KEY as %s, and start it again", have[0].name)
	for _, own := range e.keys {
		if _, lack := e.sides(own); e.stored[own] > 0 && len(lack) > 0 {
			hint = fmt.Sprintf("keep this node's key %q: it wraps stored keys, and %s cannot unwrap them. "+
				"Add the missing key before it, start this node, and run `cairn bucket key rewrap` on it", own, names(lack))
		}
	}
	return &store.Error{
		Op: "compare root keys", Kind: store.KindConflict, Hint: hint,
		Err: fmt.Errorf("this node does not have the root key %q of %s", key, names(have)),
	}
}

// missingKey returns a root key that wraps stored keys, if this node seems to have another in its
// place, or "". A node that shares a key with the stored ones only lacks one.
func (e *evidence) missingKey() string {
	if e.protected() {
		return ""
	}
	for _, key := range slices.Sorted(maps.Keys(e.stored)) {
		if slices.Contains(e.keys, key) || slices.Contains(e.lost, key) {
			continue
		}
		// Release 0.2.0 admitted a node with a root key to a cluster without one.
		have, _ := e.sides(key)
		if len(e.keys) > 1 || e.stored[rootkey.Derived] == 0 || len(have) == 0 {
			return key
		}
	}
	return ""
}

// protected reports whether a configured key of this node wraps stored keys.
func (e *evidence) protected() bool {
	return slices.ContainsFunc(e.keys[:len(e.keys)-1], func(key string) bool { return e.stored[key] > 0 })
}

func wrongKey(missing string) error {
	return &store.Error{
		Op: "wrap key", Kind: store.KindUnavailable, Err: fmt.Errorf("this node does not have the root key %q that wraps the stored keys", missing),
		Hint: "restart it with that key; if the key is lost for good, name it in the setting encryption.lost_keys",
	}
}

// choice returns the key that the node may wrap with. It is final if the node need not ask again.
func (e *evidence) choice() (key string, final bool, err error) {
	if missing := e.missingKey(); missing != "" {
		return "", false, wrongKey(missing)
	}
	first := e.keys[0]
	have, lack := e.sides(first)
	if len(lack) == 0 {
		return first, first == rootkey.Derived || 2*(1+len(have)) > 1+len(e.others), nil
	}
	for _, key := range e.keys[1 : len(e.keys)-1] {
		if _, lack := e.sides(key); len(lack) == 0 {
			return key, false, nil
		}
	}
	unconfigured := func(m member) bool { return len(m.keys) == 1 }
	switch {
	case !e.protected() && slices.ContainsFunc(lack, unconfigured):
		return rootkey.Derived, false, nil
	case 1+len(have) > len(lack):
		return first, false, nil
	}
	return "", false, &store.Error{
		Op: "wrap key", Kind: store.KindUnavailable, Err: fmt.Errorf("this node's root key %q is missing on %s", first, names(lack)),
		Hint: "give all nodes the same root keys; `cairn doctor` says which ones differ",
	}
}

func names(members []member) string {
	var all []string
	for _, m := range members {
		all = append(all, m.name)
	}
	return strings.Join(all, ", ")
}
