package health

import (
	"fmt"
	"slices"

	pb "github.com/cairn-storage/cairn/proto"
)

// rootKeyUse is what the nodes that responded report of one root key.
type rootKeyUse struct {
	have, lack []string
	wrapped    uint64 // stored keys
	wrapping   bool   // some node wraps with it now
	first      bool   // some node would, if all had it
	failing    []string
	failure    string
}

func rootKeyUses(f *Facts) map[string]*rootKeyUse {
	uses := map[string]*rootKeyUse{}
	var reporting []string
	for _, n := range f.Nodes {
		if r := f.ReportOf(n.Id).GetRootKeys(); r != nil {
			reporting = append(reporting, n.Name)
			addRootKeys(uses, n.Name, r)
		}
	}
	for _, u := range uses {
		u.lack = slices.DeleteFunc(slices.Clone(reporting), func(name string) bool { return slices.Contains(u.have, name) })
	}
	return uses
}

func addRootKeys(uses map[string]*rootKeyUse, node string, r *pb.RootKeyReport) {
	for i, k := range r.Keys {
		u := uses[k.Name]
		if u == nil {
			u = &rootKeyUse{}
			uses[k.Name] = u
		}
		u.wrapped = max(u.wrapped, k.Wrapped)
		u.wrapping = u.wrapping || r.Wrapping == k.Name
		u.first = u.first || i == 0
		if k.Configured {
			u.have = append(u.have, node)
		}
		if k.Error != "" {
			u.failing, u.failure = append(u.failing, node), k.Error
		}
	}
}

// cannotUnwrap reports whether a node lacks a root key that wraps stored keys, or cannot use it.
func (f *Facts) cannotUnwrap(node string) bool {
	for _, u := range rootKeyUses(f) {
		if u.wrapped > 0 && (slices.Contains(u.lack, node) || slices.Contains(u.failing, node)) {
			return true
		}
	}
	return false
}

func okRootKeys(v *view) string {
	if len(rootKeyUses(v.Facts)) == 0 {
		return "no node has reported its root keys"
	}
	return "each node that reports its root keys can unwrap the stored keys"
}

func findRootKeys(v *view) (out []Condition) {
	uses := rootKeyUses(v.Facts)
	for _, name := range sortedKeys(uses) {
		u := uses[name]
		switch {
		case len(u.lack) == 0:
		case u.wrapped > 0 || u.wrapping:
			out = append(out, rootKeyMissing(name, u))
		case u.first:
			out = append(out, Condition{
				Name: "root-keys-differ", Severity: Warning, Later: true, Affected: u.lack,
				What: fmt.Sprintf("the root key %s of %s is not in use, because it is missing on %s", name, list(u.have), list(u.lack)),
				Next: "give all nodes the same root keys and restart them one at a time, then run `cairn bucket key rewrap`",
			})
		}
		if len(u.failing) > 0 {
			out = append(out, Condition{
				Name: "root-key-unusable", Severity: Critical, Stops: u.wrapped > 0, Affected: u.failing,
				What: fmt.Sprintf("the root key %s does not work on %s", name, list(u.failing)), detail: u.failure,
				Next: "check that encryption.vault_key names the Vault that wrapped the keys, and restart no node until it works: running nodes keep the keys that they have unwrapped",
			})
		}
	}
	return out
}

func rootKeyMissing(name string, u *rootKeyUse) Condition {
	c := Condition{
		Name: "root-key-missing", Severity: Critical, Stops: u.wrapped > 0, Affected: u.lack,
		What: fmt.Sprintf("the root key %s, which wraps %s, is missing on %s", name, counted(int(u.wrapped), "stored key"), list(u.lack)),
		Next: fmt.Sprintf("add the key from %s to those nodes, keep the keys that they have, and restart them one at a time; then run `cairn bucket key rewrap`", list(u.have)),
	}
	if len(u.have) == 0 {
		c.Next = "add the key to all nodes, keep the keys that they have, and restart them; a node that is down may have it. `cairn bucket key list` and `cairn key list` show what it wraps"
	}
	return c
}
