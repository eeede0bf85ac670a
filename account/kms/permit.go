package kms

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

// The services that use keys in a caller's name, as kms:ViaService begins.
const (
	ViaS3  = "s3"
	ViaEC2 = "ec2"
	ViaEFS = "elasticfilesystem"
)

// Use is what somebody wants of a key.
type Use struct {
	Action  string // without "kms:"; if empty, that of the method
	Context Context
	Via     string   // the service that asks in the caller's name; empty: the caller itself does
	Tokens  []string // of grants that may be too young for this node to know
	Keys    iam.Keys // further condition keys
	Grant   *Grant   // the one that is to be made
	Quiet   bool     // a service's use is left out of the audit unless it is refused
}

func (u Use) or(action string) Use {
	u.Action = cmp.Or(u.Action, action)
	return u
}

type asCluster struct{}

// overruled is the caller that a context had when it was given to [AsCluster].
type overruled struct {
	who *iam.Identity
	ok  bool
}

// AsCluster returns a context in which the cluster itself uses keys, whoever has caused that: for
// its administrator, or for secrets of its own. A caller that is named later counts again.
func AsCluster(ctx context.Context) context.Context {
	who, _, ok := iam.CallerOf(ctx)
	return context.WithValue(ctx, asCluster{}, overruled{who, ok})
}

type acrossAccounts struct{}

// AcrossAccounts returns a context whose caller, which it must already have, administers other accounts.
// Their keys count as shared with that caller, so their policies can only deny, and a bare alias is
// one of the resource's owner. The caller's own policies and those of its account's keys hold.
func AcrossAccounts(ctx context.Context) context.Context {
	who, _, _ := iam.CallerOf(ctx)
	return context.WithValue(ctx, acrossAccounts{}, who)
}

func actsAcrossAccounts(ctx context.Context, who *iam.Identity) bool {
	return ctx.Value(acrossAccounts{}) == who
}

// callerOf returns who uses keys in ctx; ok is false if it is the cluster. A client's request
// that has no caller is an anonymous one.
func callerOf(ctx context.Context) (who *iam.Identity, from *iam.Origin, ok bool) {
	who, from, ok = iam.CallerOf(ctx)
	if ctx.Value(asCluster{}) == (overruled{who, ok}) {
		return nil, nil, false
	}
	return who, from, ok || ctx.Value(http.ServerContextKey) != nil
}

// Permit refuses what the caller of ctx may not do with a key, in whichever state that is.
// Errors: [ReasonKey], [ReasonAccess].
func (s *Service) Permit(ctx context.Context, id string, u Use) error {
	_, err := s.permitted(ctx, id, u)
	s.record(ctx, id, &u, err)
	return err
}

// record tells the audit of a use that a service has made in a caller's name. The API's gate
// tells it of the others.
func (s *Service) record(ctx context.Context, id string, u *Use, err error) {
	recorder := audit.From(ctx)
	if recorder == nil || u.Via == "" || u.Quiet && err == nil {
		return
	}
	who, from, _ := callerOf(ctx)
	if who == nil || from == nil {
		return
	}
	c := audit.Call{
		Service: "kms", Name: u.Action, ReadOnly: true, Who: who, InvokedBy: u.Via + ".amazonaws.com",
		Input: struct{ EncryptionContext Context }{u.Context},
	}
	if k, err := s.Get(ctx, id); err == nil && k.Owner != "" {
		c.Touch(k.ARN(from.Region), k.Owner)
	}
	c.Fail(err)
	recorder.Record(ctx, &c)
}

func (s *Service) permitted(ctx context.Context, id string, u Use) (*entry, error) {
	e, err := s.lookup(ctx, id)
	if err == nil && slices.ContainsFunc(u.Tokens, e.lacksGrant) {
		e, err = s.entry(ctx, s.names.ReadName, id)
	}
	if err != nil {
		return nil, err
	}
	if s.Live != nil {
		_, err = s.Live.permitted(ctx, id, u)
	}
	if err != nil && !store.Is(err, store.KindNotFound) {
		return nil, err
	}
	return e, e.permit(ctx, u)
}

func (k *Key) permit(ctx context.Context, u Use) error {
	who, from, ok := callerOf(ctx)
	switch {
	case !ok:
		return nil
	case who == nil:
		return denied(errors.New("anonymous callers cannot use keys"))
	case k.Owner == "" && u.Via == "":
		return noKey(k.ID)
	case k.Owner == "":
		return nil
	}
	r, err := k.Request(ctx, u, who, from)
	if err != nil {
		return err
	}
	if k.Owner != who.CanonicalID && slices.Contains(shared, u.Action) && actsAcrossAccounts(ctx, who) {
		r.Granted = max(r.Granted, policy.AllowAccount)
	}
	if v := who.Decide(r); !v.Allowed() {
		return denied(errors.New(who.Sentence(r, v)))
	}
	return nil
}

func denied(cause error) error {
	return &store.Error{Op: "use key", Kind: store.KindDenied, Reason: ReasonAccess, Err: cause}
}

// shared are the actions that another account can be allowed.
// Source: https://docs.aws.amazon.com/kms/latest/developerguide/key-policy-modifying-external-accounts.html
var shared = append([]string{"GetKeyRotationStatus", "ListGrants", "RevokeGrant"}, GrantOperations...)

// Request returns the question that a use of an account's key is to IAM. from may be nil.
func (k *Key) Request(ctx context.Context, u Use, who *iam.Identity, from *iam.Origin) (*iam.Request, error) {
	origin := iam.Origin{Time: clustertime.Now(), Secure: true}
	if from != nil {
		origin = *from
	}
	if u.Via != "" {
		origin.Via, origin.Secure = u.Via+".amazonaws.com", true
	}
	keys := &conditions{key: k, use: &u, who: who, region: origin.Region}
	r := &iam.Request{
		Action: "kms:" + u.Action, Resource: k.ARN(origin.Region), Owner: k.Owner, PolicyRules: true,
		Keys: keys, Origin: &origin,
	}
	if who.CanonicalID != k.Owner && !slices.Contains(shared, u.Action) {
		return r, nil
	}
	r.Granted = k.granted(&u, who)
	// A default key's policy cannot be changed to name the services that deliver logs and reports.
	if who.Service != nil && who.Service.SourceOwner == k.Owner && k.DefaultOf != "" && k.DefaultOf == u.Via {
		r.Granted = policy.Allow
	}
	var err error
	r.Policy, err = k.Policy()
	if err == nil && (r.Policy.Tests(keyAliases) || who.Tests(keyAliases)) {
		keys.aliases, err = k.aliases(ctx)
	}
	return r, err
}

// conditions are the condition keys of a use.
// Source: https://docs.aws.amazon.com/kms/latest/developerguide/conditions-kms.html
type conditions struct {
	key    *Key
	use    *Use
	who    *iam.Identity
	region string

	aliases []string // only if a policy tests them
}

// ofEveryKey are the condition keys in which Cairn's keys do not differ.
var ofEveryKey = iam.Keys{
	"kms:keyorigin": {"AWS_KMS"}, "kms:keyspec": {"SYMMETRIC_DEFAULT"}, "kms:customermasterkeyspec": {"SYMMETRIC_DEFAULT"},
	"kms:keyusage": {"ENCRYPT_DECRYPT"}, "kms:customermasterkeyusage": {"ENCRYPT_DECRYPT"}, "kms:multiregion": {"false"},
}

// KeysOfAll returns the condition keys that every key has, for a request that makes one.
func KeysOfAll() iam.Keys { return maps.Clone(ofEveryKey) }

func (c *conditions) Values(key string) []string {
	if name, ok := strings.CutPrefix(key, "kms:encryptioncontext:"); ok {
		return valuesOf(c.use.Context, name)
	}
	if name, ok := strings.CutPrefix(key, "aws:resourcetag/"); ok {
		return valuesOf(c.key.Tags, name)
	}
	switch {
	case key == "kms:encryptioncontextkeys":
		return slices.Collect(maps.Keys(c.use.Context))
	case key == "kms:viaservice" && c.use.Via != "":
		return []string{c.use.Via + "." + c.region + ".amazonaws.com"}
	case key == "kms:calleraccount" && c.who.Service == nil:
		return []string{c.who.AccountID()}
	case key == "kms:encryptionalgorithm" && takesContext(c.use.Action):
		return []string{"SYMMETRIC_DEFAULT"}
	case key == "kms:policyname" && (c.use.Action == "GetKeyPolicy" || c.use.Action == "PutKeyPolicy"):
		return []string{"default"}
	case key == keyAliases:
		return c.aliases
	case ofEveryKey[key] != nil:
		return ofEveryKey[key]
	}
	return c.use.Keys[key]
}

// valuesOf returns the values of all names that differ from a condition key's in case at most,
// so that none hides another.
func valuesOf(m map[string]string, name string) (values []string) {
	for k, v := range m {
		if strings.ToLower(k) == name {
			values = append(values, v)
		}
	}
	return values
}
