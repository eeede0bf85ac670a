package kmsapi

import (
	"cmp"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
)

// The one kind of key that there is.
const (
	symmetric      = "SYMMETRIC_DEFAULT"
	encryptDecrypt = "ENCRYPT_DECRYPT"
	origin         = "AWS_KMS"
)

var states = map[kms.State]string{kms.Enabled: "Enabled", kms.Disabled: "Disabled", kms.Deleting: "PendingDeletion"}

type keyMetadata struct {
	AWSAccountId, KeyId, Arn       string
	CreationDate, DeletionDate     time.Time
	Enabled, MultiRegion           bool
	Description                    *string
	KeyState, KeyManager           string
	KeyUsage, Origin               string
	KeySpec, CustomerMasterKeySpec string
	EncryptionAlgorithms           []string
}

type described struct{ KeyMetadata keyMetadata }

func (a *api) describe(k *kms.Key) *described {
	manager := "CUSTOMER"
	if k.DefaultOf != "" {
		manager = "AWS"
	}
	return &described{keyMetadata{
		AWSAccountId: iam.AccountID(k.Owner), KeyId: k.ID, Arn: k.ARN(a.region), CreationDate: when(k.Created), DeletionDate: when(k.Deletion),
		Enabled: k.State == kms.Enabled, Description: &k.Description, KeyState: states[k.State], KeyManager: manager,
		KeyUsage: encryptDecrypt, Origin: origin, KeySpec: symmetric, CustomerMasterKeySpec: symmetric, EncryptionAlgorithms: []string{symmetric},
	}}
}

type createKeyInput struct {
	Description                    string `valid:"max=8192"`
	Policy                         string
	BypassPolicyLockoutSafetyCheck bool
	Tags                           []tag

	KeySpec, CustomerMasterKeySpec, KeyUsage, Origin, CustomKeyStoreId, XksKeyId string
	MultiRegion                                                                  bool
}

func (in *createKeyInput) supported() bool {
	return cmp.Or(in.KeySpec, symmetric) == symmetric && cmp.Or(in.CustomerMasterKeySpec, symmetric) == symmetric &&
		cmp.Or(in.KeyUsage, encryptDecrypt) == encryptDecrypt && cmp.Or(in.Origin, origin) == origin &&
		in.CustomKeyStoreId == "" && in.XksKeyId == "" && !in.MultiRegion
}

func (a *api) createKey(q *access.Request, in *createKeyInput) (*described, error) {
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	spec := kms.Spec{Owner: q.Who.CanonicalID, Description: in.Description, Tags: tags}
	k, err := a.ops.Create(q.Caller(), spec, bypassKey(iam.Keys{}, in.BypassPolicyLockoutSafetyCheck), func() (*iam.ResourcePolicy, error) {
		if !in.supported() {
			return nil, refuse("UnsupportedOperationException", "Cairn creates only single-region keys with spec %s, usage %s and origin %s.", symmetric, encryptDecrypt, origin)
		}
		if in.Policy == "" {
			return nil, nil
		}
		return a.newPolicy(q, kms.Key{ID: "new", Owner: spec.Owner, Tags: tags}, in.Policy, in.BypassPolicyLockoutSafetyCheck)
	})
	if err != nil {
		return nil, err
	}
	q.Call.Touch(k.ARN(a.region), k.Owner)
	return a.describe(&k), nil
}

type describeInput struct {
	ofKey
	granted
}

func (a *api) describeKey(q *access.Request, in *describeInput) (*described, error) {
	u, err := in.use(q.Operation, in.KeyId, nil)
	if err != nil {
		return nil, err
	}
	k, err := a.key(q, in.KeyId, u)
	return a.describe(&k), err
}

type listedKey struct{ KeyId, KeyArn string }

type keyList struct {
	Keys []listedKey
	more
}

func (a *api) listKeys(q *access.Request, in *paging) (*keyList, error) {
	if err := permit(q); err != nil {
		return nil, err
	}
	keys, err := a.keys.Keys(q.Context(), q.Who.CanonicalID)
	out := &keyList{}
	for _, k := range keys {
		out.Keys = append(out.Keys, listedKey{k.ID, k.ARN(a.region)})
	}
	out.Keys, out.more = page(out.Keys, *in, func(k listedKey) string { return k.KeyId })
	return out, err
}

type descriptionInput struct {
	ofKey
	Description *string `valid:"required,max=8192"`
}

func (a *api) updateKeyDescription(q *access.Request, in *descriptionInput) (*query.None, error) {
	k, err := a.key(q, in.KeyId, kms.Use{})
	if err != nil {
		return nil, err
	}
	return nil, a.keys.Describe(q.Context(), k.ID, *in.Description)
}

func (a *api) enableKey(q *access.Request, in *ofKey) (*query.None, error) {
	_, err := a.change(q, in.KeyId, a.ops.Enable)
	return nil, err
}

func (a *api) disableKey(q *access.Request, in *ofKey) (*query.None, error) {
	_, err := a.change(q, in.KeyId, a.ops.Disable)
	return nil, err
}

type deletionInput struct {
	ofKey
	PendingWindowInDays *int `valid:"min=7,max=30"`
}

type deletion struct {
	KeyId, KeyState     string
	DeletionDate        time.Time
	PendingWindowInDays int
}

func (a *api) scheduleKeyDeletion(q *access.Request, in *deletionInput) (*deletion, error) {
	days := *cmp.Or(in.PendingWindowInDays, new(30))
	k, err := a.change(q, in.KeyId, func(c *caller.Caller, k *kms.Key) (kms.Key, error) { return a.ops.Delete(c, k, days) })
	return &deletion{k.ARN(a.region), states[k.State], when(k.Deletion), days}, err
}

func (a *api) cancelKeyDeletion(q *access.Request, in *ofKey) (*ofKey, error) {
	k, err := a.key(q, in.KeyId, kms.Use{})
	if err == nil {
		k, err = a.keys.CancelDeletion(q.Context(), k.ID)
	}
	return &ofKey{k.ARN(a.region)}, err
}
