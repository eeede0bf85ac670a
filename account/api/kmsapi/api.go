// Package kmsapi offers the keys of package kms as AWS's Key Management Service: symmetric keys
// that encrypt and decrypt, with their aliases, policies, grants, tags and rotation.
//
// It keeps no state. Every operation on a key begins with [api.key] or goes through a method of
// kms that asks for the caller itself; the few that are about no key ask the caller's own
// policies. Of another account's key a caller learns nothing but that it may not use it, be
// there such a key or not.
// Source: https://docs.aws.amazon.com/kms/latest/APIReference/
package kmsapi

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/jsonrpc"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/keyops"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

// Service is the name in a credential's scope.
const Service = "kms"

type api struct {
	keys   *kms.Service
	ops    *keyops.Service
	users  *iam.Service
	region string
}

// New returns the handler of the API; it fills in cfg.Service. Close it.
func New(cfg access.Config, keys *kms.Service) (*jsonrpc.Handler, error) {
	cfg.Service = Service
	a := &api{keys, keyops.New(keys, cfg.Region), cfg.IAM, cfg.Region}
	return jsonrpc.New(cfg, &jsonrpc.API{Target: "TrentService", Version: "1.1", Errors: word, Operations: map[string]query.Operation{
		"CancelKeyDeletion":               query.Op(a.cancelKeyDeletion),
		"CreateAlias":                     query.Op(a.createAlias),
		"CreateGrant":                     query.Op(a.createGrant),
		"CreateKey":                       query.Op(a.createKey),
		"Decrypt":                         query.Op(a.decrypt),
		"DeleteAlias":                     query.Op(a.deleteAlias),
		"DescribeKey":                     query.Op(a.describeKey),
		"DisableKey":                      query.Op(a.disableKey),
		"DisableKeyRotation":              query.Op(a.disableKeyRotation),
		"EnableKey":                       query.Op(a.enableKey),
		"EnableKeyRotation":               query.Op(a.enableKeyRotation),
		"Encrypt":                         query.Op(a.encrypt),
		"GenerateDataKey":                 query.Op(a.generateDataKey),
		"GenerateDataKeyWithoutPlaintext": query.Op(a.generateDataKeyWithoutPlaintext),
		"GenerateRandom":                  query.Op(a.generateRandom),
		"GetKeyPolicy":                    query.Op(a.getKeyPolicy),
		"GetKeyRotationStatus":            query.Op(a.getKeyRotationStatus),
		"ListAliases":                     query.Op(a.listAliases),
		"ListGrants":                      query.Op(a.listGrants),
		"ListKeyPolicies":                 query.Op(a.listKeyPolicies),
		"ListKeyRotations":                query.Op(a.listKeyRotations),
		"ListKeys":                        query.Op(a.listKeys),
		"ListResourceTags":                query.Op(a.listResourceTags),
		"ListRetirableGrants":             query.Op(a.listRetirableGrants),
		"PutKeyPolicy":                    query.Op(a.putKeyPolicy),
		"ReEncrypt":                       query.Op(a.reEncrypt),
		"RetireGrant":                     query.Op(a.retireGrant),
		"RevokeGrant":                     query.Op(a.revokeGrant),
		"RotateKeyOnDemand":               query.Op(a.rotateKeyOnDemand),
		"ScheduleKeyDeletion":             query.Op(a.scheduleKeyDeletion),
		"TagResource":                     query.Op(a.tagResource),
		"UntagResource":                   query.Op(a.untagResource),
		"UpdateAlias":                     query.Op(a.updateAlias),
		"UpdateKeyDescription":            query.Op(a.updateKeyDescription),
	}})
}

// ofKey is the input, or a part of it, of an operation on a key.
type ofKey struct {
	KeyId string `valid:"required,max=2048"`
}

// find returns the key that the caller means by an id, an alias or an ARN. Only an ARN names a
// key of another account.
func (a *api) find(q *access.Request, name, action string) (kms.Key, error) {
	n, err := kms.ParseName(name)
	if err != nil {
		return kms.Key{}, err
	}
	if n.Account == "" && n.ID != "" {
		n.Account = q.Who.AccountID()
	}
	k, err := a.keys.Find(q.Context(), q.Who.CanonicalID, n)
	if n.Account != "" && n.Account != q.Who.AccountID() && (store.Is(err, store.KindNotFound) || err == nil && k.Owner == "") {
		err = noAccess(q, action)
	}
	return k, err
}

// noAccess answers for a key that is another's or nobody's.
func noAccess(q *access.Request, action string) error {
	return refuse("AccessDeniedException", "User: %s is not authorized to perform: kms:%s on this resource because the resource does not "+
		"exist, no resource-based policies allow access, or a resource-based policy explicitly denies access", q.Who.ARN(), action)
}

// discreet makes the refusal of another account's key the same as if there were none. Any other
// outcome is recorded as about that key.
func (a *api) discreet(q *access.Request, k *kms.Key, action string, err error) error {
	if reason := store.ReasonOf(err); k.Owner != q.Who.CanonicalID && (reason == kms.ReasonAccess || reason == kms.ReasonKey) {
		return noAccess(q, action)
	}
	q.Call.Touch(k.ARN(a.region), k.Owner)
	return err
}

// key returns the key of an id or ARN if the caller may do the request's operation to it.
func (a *api) key(q *access.Request, name string, u kms.Use) (kms.Key, error) {
	u.Action = q.Operation
	k, err := a.findByID(q, name)
	if err != nil {
		return k, err
	}
	return k, a.discreet(q, &k, u.Action, a.keys.Permit(q.Context(), k.ID, u))
}

// findByID is [api.find] for the operations that take no alias.
func (a *api) findByID(q *access.Request, name string) (kms.Key, error) {
	if n, _ := kms.ParseName(name); n.Alias != "" && q.Operation != "DescribeKey" {
		return kms.Key{}, refuse("NotFoundException", "Invalid keyId %.256q: this operation takes the id or the ARN of a key, not an alias.", name)
	}
	return a.find(q, name, q.Operation)
}

// change runs an operation of package keyops. No other account can be allowed one.
func (a *api) change(q *access.Request, name string, operation func(*caller.Caller, *kms.Key) (kms.Key, error)) (kms.Key, error) {
	k, err := a.findByID(q, name)
	if err != nil {
		return k, err
	}
	if k.Owner != q.Who.CanonicalID {
		return kms.Key{}, noAccess(q, q.Operation)
	}
	return operation(q.Caller(), &k)
}

// permit asks the caller's own policies for an operation that is about no key.
func permit(q *access.Request) error {
	return q.Authorize(iam.Request{Action: "kms:" + q.Operation, Resource: "*"})
}

func refuse(code, format string, args ...any) *access.Error {
	return access.Errorf(http.StatusBadRequest, code, format, args...)
}

// rules is the one table from errors to KMS's. The first that fits counts; an empty reason fits
// all. What it does not have gets the protocol's common codes.
var rules = []struct {
	kind         store.ErrKind
	reason, code string
}{
	{store.KindNotFound, "", "NotFoundException"},
	{store.KindExists, "", "AlreadyExistsException"},
	{store.KindDenied, kms.ReasonKeyState, "KMSInvalidStateException"},
	{store.KindInvalid, kms.ReasonAlias, "InvalidAliasNameException"},
	{store.KindInvalid, iam.ReasonMalformedPolicy, "MalformedPolicyDocumentException"},
	{store.KindCorrupt, kms.ReasonSealed, "InvalidCiphertextException"},
}

func word(err error) *access.Error {
	e, ok := errors.AsType[*store.Error](err)
	if !ok {
		return nil
	}
	if errors.Is(err, kms.ErrDisabled) {
		return refuse("DisabledException", "The key %s is disabled.", e.Resource)
	}
	for _, r := range rules {
		if r.kind == e.Kind && (r.reason == "" || r.reason == e.Reason) {
			plain := *e
			if plain.Reason = ""; e.Kind != store.KindInvalid && e.Kind != store.KindCorrupt {
				plain.Hint = "" // those are for the cluster's administrator
			}
			return refuse(r.code, "%s", plain.Error())
		}
	}
	return nil
}

// paging is how a list is asked for.
type paging struct {
	Limit  *int   `valid:"min=1,max=1000"`
	Marker string `valid:"max=1024"`
}

// more is how a list says that it goes on.
type more struct {
	Truncated  bool
	NextMarker string
}

// page returns what p asks for of a list, in the order of its members' names.
func page[T any](all []T, p paging, name func(T) string) ([]T, more) {
	all = slices.DeleteFunc(all, func(x T) bool { return name(x) <= p.Marker })
	slices.SortFunc(all, func(x, y T) int { return strings.Compare(name(x), name(y)) })
	limit := 100
	if p.Limit != nil {
		limit = *p.Limit
	}
	if len(all) <= limit {
		return all, more{}
	}
	return all[:limit], more{true, name(all[limit-1])}
}

// when returns a time that the protocol leaves out if t is none.
func when(t store.Time) time.Time {
	if t == 0 {
		return time.Time{}
	}
	return t.Std()
}
