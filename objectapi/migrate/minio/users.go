package minio

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/authz"
)

// The policies that a translation adds.
const (
	rootPolicy    = "minio-root"
	foreignPolicy = "deny-other-buckets"
)

// builtIn are the policies that every MinIO has. Their losses matter only if somebody uses them.
var builtIn = []string{"consoleAdmin", "diagnostics", "readonly", "readwrite", "writeonly"}

// Options are what a translation needs beside the archive.
type Options struct {
	// SourceKey is the access key with which the source is read. If the archive does not have it,
	// it is taken for MinIO's root user, whose service accounts may do everything in S3.
	SourceKey string
	// ForeignBuckets are not from the source. All imported users are denied them.
	ForeignBuckets []string
	// Renamed are the cluster's names of buckets that have another in the source.
	Renamed map[string]string
	// HasSourceKey says that the account already has SourceKey.
	HasSourceKey bool
	// Omit is told what is not carried over for an entity, such as "user ann".
	Omit func(entity, problem string)
	// Note is told what differs without changing anybody's access.
	Note func(entity, problem string)
}

type translation struct {
	*Archive
	Options
	out   client.ImportIAMRequest
	empty map[string]bool // policies with nothing about S3
	all   []string        // policies of every user
}

// Translate returns the archive's policies, groups and users. An entity keeps naming a policy
// that could not be translated, so that the cluster skips it.
func (a *Archive) Translate(o Options) client.ImportIAMRequest {
	t := &translation{Archive: a, Options: o, empty: map[string]bool{}}
	t.addPolicies()
	groupsOf := t.addGroups()
	keysOf := t.serviceKeys()
	for _, name := range sortedKeys(a.users) {
		u := a.users[name]
		keys := append([]client.ImportedKey{{ID: name, Secret: u.SecretKey}}, keysOf[name]...)
		suspended := slices.ContainsFunc(groupsOf[name], func(group string) bool { return a.groups[group].Status != "enabled" })
		if suspended {
			t.Note("user "+name, "its keys are inactive, because MinIO gives the members of a disabled group no access")
		}
		for i := range keys {
			keys[i].Inactive = keys[i].Inactive || suspended || u.Status != "enabled"
		}
		t.addUser(client.ImportedUser{Name: name, Policies: t.policiesOf(a.userPolicies[name]), Groups: groupsOf[name], Keys: keys})
		delete(keysOf, name)
	}
	t.addRoot(keysOf)
	for _, parent := range sortedKeys(keysOf) {
		for _, k := range keysOf[parent] {
			t.Omit("service account "+k.ID, fmt.Sprintf("its user %q is not in the archive; if that is MinIO's root user, migrate with its key", parent))
		}
	}
	for _, name := range sortedKeys(a.externalPolicies) {
		t.Omit("user "+name, "users of LDAP and OpenID are not copied; give them roles")
	}
	return t.out
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func (t *translation) addPolicies() {
	used := map[string]bool{}
	for _, m := range slices.Concat(slices.Collect(maps.Values(t.userPolicies)), slices.Collect(maps.Values(t.groupPolicies))) {
		for _, name := range m.names() {
			used[name] = true
		}
	}
	for _, name := range sortedKeys(t.policies) {
		note := func(problem string) {
			if used[name] || !slices.Contains(builtIn, name) {
				t.Omit("policy "+name, problem)
			}
		}
		switch doc, err := identityPolicy(t.policies[name], t.Renamed, note); {
		case err != nil:
			note(err.Error())
		case doc == nil:
			t.empty[name] = true
		default:
			t.addPolicy(name, doc)
		}
	}
	if len(t.ForeignBuckets) == 0 {
		return
	}
	t.all = []string{t.addOwnPolicy(foreignPolicy, denyBuckets(t.ForeignBuckets))}
	t.Note("policy "+t.all[0], fmt.Sprintf("it is added to deny the imported users the account's %d other buckets", len(t.ForeignBuckets)))
}

func denyBuckets(names []string) statement {
	deny := statement{Effect: "Deny", Action: list[string]{"s3:*"}}
	for _, name := range names {
		deny.Resource = append(deny.Resource, authz.ARNPrefix+name, authz.ARNPrefix+name+"/*")
	}
	return deny
}

// ForeignPolicy returns the policy that a translation adds for [Options.ForeignBuckets].
func ForeignPolicy(buckets []string) client.ImportedPolicy {
	return client.ImportedPolicy{Name: foreignPolicy, Document: string(encode([]statement{denyBuckets(buckets)}))}
}

func (t *translation) addPolicy(name string, doc []byte) {
	t.out.Policies = append(t.out.Policies, client.ImportedPolicy{Name: name, Document: string(doc)})
}

// addOwnPolicy adds a policy under a name that the archive does not use, and returns it.
func (t *translation) addOwnPolicy(name string, s statement) string {
	for t.policies[name] != nil {
		name += "_"
	}
	t.addPolicy(name, encode([]statement{s}))
	return name
}

// policiesOf leaves out policies that no longer exist, as MinIO does.
func (t *translation) policiesOf(m mapping) []string {
	return slices.DeleteFunc(m.names(), func(name string) bool { return t.empty[name] || t.policies[name] == nil })
}

func (t *translation) addGroups() (groupsOf map[string][]string) {
	groupsOf = map[string][]string{}
	for _, name := range sortedKeys(t.groups) {
		g := client.ImportedGroup{Name: name, Policies: t.policiesOf(t.groupPolicies[name])}
		if t.groups[name].Status != "enabled" && len(g.Policies) > 0 {
			g.Policies = nil
			t.Note("group "+name, "it is disabled, so it is copied without its policies")
		}
		t.out.Groups = append(t.out.Groups, g)
		for _, member := range t.groups[name].Members {
			groupsOf[member] = append(groupsOf[member], name)
		}
	}
	return groupsOf
}

// serviceKeys returns the service accounts as access keys, by their users.
func (t *translation) serviceKeys() map[string][]client.ImportedKey {
	keysOf := map[string][]client.ImportedKey{}
	for _, id := range sortedKeys(t.serviceAccounts) {
		s := t.serviceAccounts[id]
		note := func(problem string) { t.Omit("service account "+id, problem) }
		k := client.ImportedKey{ID: id, Secret: s.SecretKey, Inactive: s.Status != "on" && s.Status != "enabled"}
		if s.Expiration.Unix() > 0 {
			k.Expires = s.Expiration
		}
		if own := len(s.SessionPolicy) > 0 && string(s.SessionPolicy) != "null"; own || s.Claims.Policy == "embedded-policy" {
			doc, err := identityPolicy(s.SessionPolicy, t.Renamed, note)
			if err != nil || doc == nil {
				note("it is not copied, because its policy allows nothing in S3 or cannot be read")
				continue
			}
			k.Policy = string(doc)
		}
		keysOf[s.Parent] = append(keysOf[s.Parent], k)
	}
	return keysOf
}

func (t *translation) addUser(u client.ImportedUser) {
	u.Policies = append(u.Policies, t.all...)
	t.out.Users = append(t.out.Users, u)
}

// addRoot adds a user for the service accounts of MinIO's root user, and takes them out of keysOf.
func (t *translation) addRoot(keysOf map[string][]client.ImportedKey) {
	name := t.SourceKey
	_, isUser := t.users[name]
	if _, isService := t.serviceAccounts[name]; isUser || isService {
		return
	}
	if !t.HasSourceKey {
		t.Omit("user "+name, "MinIO's root key is not in the archive; if applications use it, add it with `cairn iam key add --import`")
	}
	if keys := keysOf[name]; len(keys) > 0 {
		all := statement{Effect: "Allow", Action: list[string]{"s3:*"}, Resource: list[string]{authz.ARNPrefix + "*"}}
		t.addUser(client.ImportedUser{Name: name, Policies: []string{t.addOwnPolicy(rootPolicy, all)}, Keys: keys})
		delete(keysOf, name)
	}
}
