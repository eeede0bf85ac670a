package iamapi

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// decode returns the entity of a row; nil if it is absent.
func (c *call) decode(k *kind, n store.Name) *entity {
	if n.ID == 0 {
		return nil
	}
	e := k.blank()
	var err error
	if k == devices {
		*e.device, err = iam.DecodeDevice(n)
	} else {
		err = iam.Decode(n, e.value)
	}
	if !c.ok(err) {
		return nil
	}
	if k == policies {
		c.api.iam.SkipLostVersions(e.policy, n)
	}
	e.stored, e.arn = n, e.ARN(c.accountID, k.word)
	return e
}

// rowName returns the name of the row that an entity has or gets.
func (c *call) rowName(k *kind, e *iam.Entity) string {
	switch k {
	case groups:
		return iam.RowName(c.accountID, e.ID)
	case devices:
		return iam.DeviceRowName(c.account, e.Name)
	}
	return iam.RowName(c.accountID, e.Name)
}

// named returns the account's entity of a name, or nil.
func (c *call) named(k *kind, name string) *entity {
	if k == groups {
		return first(c.all(groups), func(g *entity) bool { return strings.EqualFold(g.Name, name) })
	}
	return c.decode(k, c.row(k.row, c.rowName(k, &iam.Entity{Name: name})))
}

// groupsOf returns the groups of a user, by their names.
func (c *call) groupsOf(u *entity) (all []*entity) {
	for _, id := range u.user.Groups {
		if g := c.decode(groups, c.row(groups.row, iam.RowName(c.accountID, id))); g != nil {
			all = append(all, g)
		}
	}
	return sorted(all)
}

// byARN returns the account's entity of an ARN, or a built-in policy, or nil.
func (c *call) byARN(k *kind, arn string) *entity {
	is := func(e *entity) bool { return e != nil && strings.EqualFold(e.arn, arn) }
	if e := first(c.all(builtIn), is); e != nil && k == policies {
		return e
	}
	if _, _, name, ok := iam.SplitARN(arn); ok && len(name) <= maxNameLength {
		if e := c.named(k, name); is(e) {
			return e
		}
	}
	return nil
}

// maxNameLength is that of the longest name of any kind, an MFA device's.
const maxNameLength = 226

// find is byARN for the kinds that requests name so, and named for the others.
func (c *call) find(k *kind, nameOrARN string) *entity {
	if k.goesByARN() {
		return c.byARN(k, nameOrARN)
	}
	return c.named(k, nameOrARN)
}

func (k *kind) goesByARN() bool { return k == policies || k == devices }

// all yields the account's entities of some kinds in the order of their keys.
func (c *call) all(kinds ...*kind) iter.Seq[*entity] { return c.after("", kinds...) }

// after is all, from behind a key on.
func (c *call) after(key string, kinds ...*kind) iter.Seq[*entity] {
	word, name, _ := strings.Cut(key, "/")
	return func(yield func(*entity) bool) {
		for _, k := range slices.SortedFunc(slices.Values(kinds), func(a, b *kind) int { return cmp.Compare(a.word, b.word) }) {
			if k.word > word {
				name = ""
			} else if k.word < word {
				continue
			}
			for e := range c.ofKind(k, name) {
				if e.key() > key && !yield(e) {
					return
				}
			}
		}
	}
}

// ofKind yields the entities of a kind by their names. It may leave out those up to one.
func (c *call) ofKind(k *kind, after string) iter.Seq[*entity] {
	stream := func(after string) iter.Seq[*entity] {
		return func(yield func(*entity) bool) {
			for n := range c.rows(k.row, after) {
				if e := c.decode(k, n); e == nil || !yield(e) {
					return
				}
			}
		}
	}
	switch k {
	case builtIn:
		return slices.Values(builtInPolicies())
	case groups:
		return slices.Values(sorted(slices.Collect(stream(""))))
	case devices:
		all := slices.Collect(stream(after))
		if own := c.named(devices, c.account.Name); own != nil { // its row is not among the others
			all = append(all, own)
		}
		return slices.Values(sorted(all))
	}
	return stream(after)
}

func sorted(all []*entity) []*entity {
	slices.SortFunc(all, func(a, b *entity) int { return cmp.Compare(a.key(), b.key()) })
	return all
}

func where(all iter.Seq[*entity], is func(*entity) bool) iter.Seq[*entity] {
	return func(yield func(*entity) bool) {
		for e := range all {
			if is(e) && !yield(e) {
				return
			}
		}
	}
}

func first(all iter.Seq[*entity], is func(*entity) bool) *entity {
	for e := range where(all, is) {
		return e
	}
	return nil
}

// draft returns an entity that is not stored yet.
func (c *call) draft(k *kind, path, name string) *entity {
	e := k.blank()
	*e.Entity = iam.Entity{ID: iam.NewID(k.idPrefix), Name: name, Path: cmp.Or(path, "/"), Created: c.now}
	e.arn = e.ARN(c.accountID, k.word)
	e.stored = store.Name{Kind: k.row, Name: c.rowName(k, e.Entity), Owner: c.account.Owner}
	return e
}

// add stores a draft, if its name is free and the account has room.
func (c *call) add(e *entity) error {
	k := e.kind
	if c.named(k, e.Name) != nil {
		return k.taken(e.Name)
	}
	if c.ledger.Counts[k.row] >= c.limit(k) {
		return overQuota(k.quota, c.limit(k))
	}
	c.ledger.Counts[k.row]++
	c.save(e)
	return nil
}

func (k *kind) taken(name string) error {
	return alreadyExists("%s with name %s already exists.", k.title, name)
}

// save stores an entity. A call saves each at most once.
func (c *call) save(e *entity) {
	e.stored.Attrs = iam.Encode(e.value)
	c.change(store.NamePut, e.stored)
}

func (c *call) remove(e *entity) {
	c.ledger.noteDeletion(e)
	c.ledger.Counts[e.kind.row] = max(c.ledger.Counts[e.kind.row]-1, 0)
	c.change(store.NameDelete, e.stored)
}

// move gives an entity another path and name ("": the same) and saves it. The caller must be
// allowed the operation under the new ARN too.
func (c *call) move(e *entity, path, name string) error {
	c.ledger.noteDeletion(e) // imports look for it under its old name
	e.Path, e.Name = cmp.Or(path, e.Path), cmp.Or(name, e.Name)
	if err := c.authorize(e.ARN(c.accountID, e.kind.word), c.keysOf(e)); err != nil {
		return err
	}
	if other := c.named(e.kind, e.Name); other != nil && other.ID != e.ID {
		return e.kind.taken(e.Name)
	}
	if row := c.rowName(e.kind, e.Entity); row != e.stored.Name {
		c.change(store.NameDelete, e.stored)
		e.stored = store.Name{Kind: e.kind.row, Name: row, Owner: c.account.Owner}
	}
	c.save(e)
	return nil
}
