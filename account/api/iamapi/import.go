package iamapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	admin "github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

// maxImportedKeys is how many keys an imported user may have. All are saved in one commit.
const maxImportedKeys = 250

var importedPath = regexp.MustCompile(`^/[!-~]{1,510}/$`)

// notImported is why one entity is left out. The others are still imported.
type notImported string

func (e notImported) Error() string { return string(e) }

// importer is one run of [API.Import].
type importer struct {
	*admin.ImportIAMRequest
	api    *API
	caller *access.Request
	result admin.IAMImport
	// done has the entities that were imported by "kind/name", and the reference to each: the ARN
	// of a policy, the ID of a group or user.
	done map[string]string
	// names has IAM's name of each entity of the request, by the same keys.
	names map[string]string
	// byTag says that a user has another name, so that policies must use [sourceNameTag].
	byTag   bool
	earlier []string        // the users that had imported keys
	kept    map[string]bool // the keys that stay because of NoDelete
	// A dry run commits nothing, so these remember the keys and entities that it would have added.
	keys   map[string]bool
	drafts map[*kind]int
	// The keys that the current transaction writes, and whether one gets another secret.
	written   map[string]iam.KeyRow
	newSecret bool
}

// Import makes an account's users, groups and policies below req.Path equal to those of req. Each
// entity is one transaction, so after a failure the call can be repeated.
//
// Nobody gains a permission by what is left out: a group or user that names a skipped entity is
// skipped too, because that may have denied something. A user below the path that is skipped or
// not in req loses its imported keys. Entities outside the path are never changed, and the keys,
// policies and groups that somebody gave an imported entity stay. An entity whose imported parts
// somebody has edited is left as it is if req.KeepEdits is set. See [importer.chooseNames] for names.
func (a *API) Import(ctx context.Context, root *iam.Identity, req *admin.ImportIAMRequest) (*admin.IAMImport, error) {
	if !importedPath.MatchString(req.Path) {
		return nil, store.Errorf(store.KindInvalid, "import users", `the path %.80q must be printable ASCII between two "/"`, req.Path)
	}
	m := &importer{ImportIAMRequest: req, api: a, done: map[string]string{}, result: admin.IAMImport{Skipped: []admin.SkippedEntity{}}}
	m.caller = &access.Request{Request: new(http.Request).WithContext(ctx), Who: root, Origin: &iam.Origin{Time: clustertime.Now()}}
	m.keys, m.kept, m.drafts = map[string]bool{}, map[string]bool{}, map[*kind]int{}
	if err := m.transact(m.chooseNames); err != nil {
		return nil, err
	}
	for _, p := range req.Policies {
		if err := m.put(policies, p.Name, &m.result.Policies, func(c *call, e *entity) error { return setDocument(c, e, m.document(p.Document)) }); err != nil {
			return nil, err
		}
	}
	for _, g := range req.Groups {
		err := m.put(groups, g.Name, &m.result.Groups, func(_ *call, e *entity) error { return m.attach(e, g.Policies) })
		if err != nil {
			return nil, err
		}
	}
	for _, u := range req.Users {
		if err := m.put(users, u.Name, &m.result.Users, func(c *call, e *entity) error { return m.setUser(c, e, &u) }); err != nil {
			return nil, err
		}
	}
	err := m.revokeOthers()
	if err == nil && req.ListHolders != "" {
		err = m.transact(m.listHolders)
	}
	return &m.result, err
}

// listHolders sets [admin.IAMImport.Holders].
func (m *importer) listHolders(c *call) error {
	m.result.Holders = map[string]bool{}
	for u := range c.all(users) {
		if u.Path == m.Path && len(u.user.Keys) > 0 {
			m.result.Holders[u.Name] = slices.Contains(u.Attached, m.done["policy/"+m.ListHolders])
		}
	}
	return nil
}

// transact commits what change does, unless this is a dry run.
func (m *importer) transact(change func(*call) error) error {
	_, err := serially(m.api, m.caller, &none{}, func(c *call, _ *none) (*none, error) {
		c.authorized = true // by the admin API
		err := change(c)
		if m.DryRun {
			c.changes = nil
		}
		return nil, err
	})
	return err
}

// put creates or updates one entity, which fill completes, and counts it or says why it is skipped.
func (m *importer) put(k *kind, name string, count *int, fill func(*call, *entity) error) error {
	var e *entity
	var changed bool
	err := m.transact(func(c *call) (err error) {
		e, err = m.open(c, k, name)
		if err != nil {
			return err
		}
		changed, err = m.refill(c, e, fill)
		if err != nil {
			return err
		}
		if e.stored.ID == 0 {
			return c.add(e)
		}
		c.save(e)
		return nil
	})
	if errors.Is(err, errEdited) {
		m.result.Edited = append(m.result.Edited, k.word+" "+name)
		err = nil
	}
	if changed && m.ListChanges {
		m.result.Changed = append(m.result.Changed, k.word+" "+name)
	}
	if why, skipped := errors.AsType[notImported](err); skipped {
		m.result.Skipped = append(m.result.Skipped, admin.SkippedEntity{Kind: k.word, Name: name, Reason: string(why)})
		return nil
	} else if err != nil {
		return fmt.Errorf("import %s %q: %w", k.word, name, err)
	}
	*count++
	if m.DryRun && e.stored.ID == 0 {
		m.drafts[k]++
	}
	if e.Name != name {
		m.result.Renamed = append(m.result.Renamed, admin.RenamedEntity{Kind: k.word, Name: name, As: e.Name})
	}
	m.done[k.word+"/"+name] = e.ID
	if k == policies {
		m.done[k.word+"/"+name] = e.arn
	}
	return nil
}

// open returns the entity from an earlier import, or a draft.
func (m *importer) open(c *call, k *kind, sourceName string) (*entity, error) {
	name := m.names[k.word+"/"+sourceName]
	switch e := c.named(k, name); {
	case e == nil && k == users && m.KeepEdits && m.userWasDeleted(c, sourceName):
		return nil, notImported(fmt.Sprintf("it was deleted or renamed in the cluster; to get it back, first run `aws iam create-user --path %s --user-name %s`", m.Path, name))
	case e == nil && c.ledger.Counts[k.row]+m.drafts[k] >= c.limit(k):
		return nil, notImported(fmt.Sprintf("the account has reached its limit of %d", c.limit(k)))
	case e == nil:
		return c.draft(k, m.Path, name), nil
	case e.Path != m.Path:
		return nil, notImported("the account has " + e.arn + ", which is not from this source")
	case e.Name != name:
		return nil, notImported("its name differs from " + e.Name + " only in case")
	default:
		return e, nil
	}
}

// setDocument ignores AWS's limit on the size of a policy, which other stores do not have.
func setDocument(c *call, e *entity, document string) error {
	_, err := policy.ParseNew(policy.OfIdentity, []byte(document))
	if err != nil {
		return notImported(err.Error())
	}
	if p := e.policy; p.Document() != document {
		p.Deleted += len(p.Versions)
		p.Default = fmt.Sprint("v", p.Deleted+1)
		p.Versions = []iam.PolicyVersion{{ID: p.Default, Document: document, Created: c.now}}
	}
	return nil
}

// references returns how an entity refers to those of the given names.
func (m *importer) references(k *kind, names []string) (all []string, err error) {
	for _, name := range names {
		reference, ok := m.done[k.word+"/"+name]
		if !ok {
			return nil, notImported("it depends on the " + k.word + " " + name + ", which was not imported")
		}
		all = append(all, reference)
	}
	return all, nil
}

// attach replaces the imported policies of a user or group.
func (m *importer) attach(e *entity, names []string) error {
	arns, err := m.references(policies, names)
	own := slices.DeleteFunc(e.Attached, func(arn string) bool { return strings.Contains(arn, ":policy"+m.Path) })
	e.Attached = append(arns, own...)
	return err
}

func (m *importer) setUser(c *call, e *entity, u *admin.ImportedUser) error {
	if err := m.attach(e, u.Policies); err != nil {
		return err
	}
	groupIDs, err := m.references(groups, u.Groups)
	if err != nil {
		return err
	}
	for _, g := range c.groupsOf(e) {
		if g.Path != m.Path {
			groupIDs = append(groupIDs, g.ID)
		}
	}
	e.user.Groups = groupIDs
	if m.byTag {
		if e.Tags == nil {
			e.Tags = map[string]string{}
		}
		e.Tags[sourceNameTag] = u.Name
	}
	if len(u.Keys) > maxImportedKeys {
		return notImported(fmt.Sprintf("it has more than %d access keys", maxImportedKeys))
	}
	var ids []string
	for _, k := range u.Keys {
		row := c.row(store.NameAccessKey, k.ID)
		own := c.decodeKey(row)
		if row.ID != 0 && (own == nil || own.UserID != e.ID) || slices.Contains(ids, k.ID) || m.keys[k.ID] {
			return notImported("the access key " + k.ID + " already belongs to somebody else")
		}
		limits := iam.KeyRow{Inactive: k.Inactive, Expires: k.Expires, Policy: m.document(k.Policy)}
		if own != nil {
			c.api.iam.SwitchKey(&own.KeyRow, k.Inactive)
			limits.Switches = own.Switches
			m.newSecret = m.newSecret || !c.api.iam.HasSecret(k.ID, own.KeyRow, k.Secret)
		}
		m.written[k.ID] = limits
		row.Attrs, err = c.api.iam.UserKeyAttrs(c.account, e.Entity, k.ID, k.Secret, limits)
		if err != nil {
			return notImported(err.Error())
		}
		row.Owner, ids = c.account.Name, append(ids, k.ID)
		c.change(store.NamePut, row)
	}
	m.keepKeys(c, e, ids)
	if m.DryRun {
		for _, id := range ids {
			m.keys[id] = true
		}
	}
	return nil
}

// imported reports whether an import made a key. Those that IAM makes have a creation time of their own.
func imported(k *accessKey) bool { return k.Created.IsZero() }

// keepKeys deletes a user's imported keys except the given ones.
func (m *importer) keepKeys(c *call, e *entity, ids []string) {
	for _, k := range c.accessKeys(e) {
		switch {
		case slices.Contains(ids, k.stored.Name):
		case !imported(k):
			ids = append(ids, k.stored.Name)
		case m.NoDelete:
			ids = append(ids, k.stored.Name)
			m.kept[k.stored.Name] = true
		default:
			c.change(store.NameDelete, k.stored)
			if use := c.row(store.NameKeyUse, k.stored.Name); use.ID != 0 {
				c.change(store.NameDelete, use)
			}
		}
	}
	e.user.Keys = ids
}

// revokeOthers deletes the imported keys of the users that only an earlier import had.
func (m *importer) revokeOthers() error {
	current := map[string]bool{}
	for _, u := range m.Users {
		current[m.names["user/"+u.Name]] = m.done["user/"+u.Name] != ""
	}
	var err error
	for _, name := range m.earlier {
		if current[name] {
			continue
		}
		err = errors.Join(err, m.transact(func(c *call) error {
			if u := c.named(users, name); u != nil && u.Path == m.Path {
				m.keepKeys(c, u, nil)
				if !m.NoDelete {
					u.Imported = "" // the loss of its keys is no edit
				}
				c.save(u)
			}
			return nil
		}))
		if !m.NoDelete {
			m.result.Revoked++
		}
	}
	m.result.Earlier = len(m.earlier)
	m.result.Kept = len(m.kept)
	return err
}
