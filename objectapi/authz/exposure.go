package authz

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/bucket"
)

// Exposure returns a bucket as the analyzer wants it. block is its own and its account's together.
func Exposure(b *bucket.Bucket, block iam.PublicAccessBlock) (analyzer.Resource, error) {
	// Access logs go only to buckets of the account whose they are.
	r := analyzer.Resource{ARN: b.ARN(), Owner: b.Owner, Deputy: func(service string) bool { return service != iam.LoggingService }}
	p, err := PolicyOf(b)
	if p != nil {
		if r.Policy = p.compiled; p.Public() && block.RestrictPublicBuckets {
			r.Blocked = "RestrictPublicBuckets"
		}
	}
	if err != nil || !HasACLs(b) {
		return r, err
	}
	r.Caveat = "ACLs are enabled, and those of its objects were not examined; an inventory with ObjectAccessControlList lists them"
	list, err := ACLOf(b)
	for _, g := range list {
		a := analyzer.Access{Principal: analyzer.Everyone, Public: g.Public(), Via: "ACL " + g.Permission.Name(), Actions: grantedBy(g.Permission)}
		switch g.Group {
		case 0:
			a.Principal = iam.RootARN(iam.AccountID(g.ID))
		case acl.AuthenticatedUsers:
			a.Conditions = []string{"the request is signed"}
		case acl.LogDelivery:
			continue
		}
		if a.Public && block.IgnorePublicAcls {
			a.Blocked = "IgnorePublicAcls"
		}
		r.Grants = append(r.Grants, a)
	}
	return r, err
}

// grantedBy returns the actions that a permission in a bucket's ACL allows.
func grantedBy(p acl.Permission) (names []string) {
	for name, a := range actions {
		if a.bucket&p != 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Asking is how a request comes to need an action.
type Asking struct {
	Operation, Action string // as in a [Question]
	Versioned         bool   // it names a version
}

// AskingFor returns that of an action on a bucket or in one, in any case of letters; ok is false
// if no operation asks for it.
func AskingFor(name string) (_ Asking, ok bool) {
	for _, table := range []map[string][]string{operations, replicating} {
		var found Asking
		for operation, needed := range table {
			for _, action := range needed {
				versioned := strings.EqualFold(name, actions[action].versioned)
				if !versioned && !strings.EqualFold(name, action) {
					continue
				}
				// The plainest of its operations has the shortest name.
				if found.Action == "" || len(operation) < len(found.Operation) || len(operation) == len(found.Operation) && operation < found.Operation {
					found = Asking{operation, action, versioned}
				}
			}
		}
		if found.Action != "" {
			return found, true
		}
	}
	for _, action := range []string{BypassGovernance, GetForReplication} {
		if strings.EqualFold(name, action) {
			return Asking{Action: action}, true
		}
	}
	return Asking{}, false
}

// OfAccount reports whether an action, in any case of letters, is one of [AccountActionsOf]'s own.
func OfAccount(name string) bool {
	for _, needed := range ofAccount {
		if strings.EqualFold(name, needed[0]) {
			return true
		}
	}
	return false
}

// OnKey reports whether the resource of an action is a key, and not its bucket.
func OnKey(action string) bool {
	return actions[action].traits&billed != 0 && actions[action].bucket != acl.Read
}
