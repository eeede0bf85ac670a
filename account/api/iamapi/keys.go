package iamapi

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// TokenKeyPrefix begins the ids of the root keys that stand for the nodes' admin tokens. Nobody has
// their secrets, so IAM neither lists nor counts them.
const TokenKeyPrefix = "NBDTOKEN"

// accessKey is one, as it was read.
type accessKey struct {
	iam.KeyRow
	stored store.Name
}

// decodeKey returns the key of a row; nil if it is absent or another account's.
func (c *call) decodeKey(n store.Name) *accessKey {
	if n.ID == 0 || n.Owner != c.account.Name {
		return nil
	}
	row, err := iam.DecodeKey(n)
	if !c.ok(err) {
		return nil
	}
	return &accessKey{row, n}
}

// accessKeys returns those of a user or, for nil, of the account's root, in the order of their ids.
// A user may still name a key that the cluster's administrator has removed.
func (c *call) accessKeys(owner *entity) (keys []*accessKey) {
	add := func(n store.Name) {
		if k := c.decodeKey(n); k != nil && k.UserID == idOf(owner) {
			keys = append(keys, k)
		}
	}
	if owner == nil {
		for n := range c.scan(store.NameAccessKey, c.account.Name, "", "") {
			if n.Owner != iam.RootAccount || !strings.HasPrefix(n.Name, TokenKeyPrefix) {
				add(n)
			}
		}
		return keys
	}
	for _, id := range slices.Sorted(slices.Values(owner.user.Keys)) {
		add(c.row(store.NameAccessKey, id))
	}
	return keys
}

func (c *call) saveKey(k *accessKey) {
	k.stored.Attrs = iam.Encode(k.KeyRow)
	c.change(store.NamePut, k.stored)
}

type keyView struct {
	UserName, AccessKeyId, Status string
	CreateDate                    time.Time
}

// view gives the keys of an account's root the account's name, as clients insist on one.
func (k *accessKey) view() keyView {
	v := keyView{cmp.Or(k.User, k.stored.Owner), k.stored.Name, "Active", timeOf(k.stored.Created)}
	if !k.Created.IsZero() {
		v.CreateDate = k.Created
	}
	if k.Inactive {
		v.Status = "Inactive"
	}
	return v
}

type newKeyView struct {
	keyView
	SecretAccessKey string `audit:"-"`
}

type keyOutput struct{ AccessKey newKeyView }

func createAccessKey(c *call, in *subject) (*keyOutput, error) {
	owner, err := c.openOwner(in)
	if err != nil {
		return nil, err
	}
	have := c.accessKeys(owner)
	if len(have) >= c.keyLimit() {
		return nil, overQuota("AccessKeysPerUser", c.keyLimit())
	}
	var user *iam.Entity
	if owner != nil {
		user = owner.Entity
	}
	key, row := c.api.iam.NewKey(c.account, user)
	k := &accessKey{stored: row}
	if k.KeyRow, err = iam.DecodeKey(row); err != nil {
		return nil, err
	}
	k.Created = c.now
	c.saveKey(k)
	if owner != nil {
		owner.user.Keys = nil
		for _, k := range append(have, k) {
			owner.user.Keys = append(owner.user.Keys, k.stored.Name)
		}
		c.save(owner)
	}
	return &keyOutput{newKeyView{k.view(), key.Secret}}, nil
}

type keysOutput struct {
	AccessKeyMetadata []keyView
	paged
}

func listAccessKeys(c *call, in *subjectPage) (*keysOutput, error) {
	owner, err := c.openOwner(&in.subject)
	if err != nil {
		return nil, err
	}
	views, end := page(in.paging, slices.Values(c.accessKeys(owner)), func(k *accessKey) string { return k.stored.Name }, (*accessKey).view)
	return &keysOutput{views, end}, nil
}

// keyID takes the ids that an administrator may choose too.
type keyID struct {
	AccessKeyId string `valid:"required,min=3,max=128" pattern:"[!-~]+"`
}

type keyInput struct {
	subject
	keyID
}

func (c *call) openKey(in *keyInput) (owner *entity, k *accessKey, err error) {
	if owner, err = c.openOwner(&in.subject); err != nil {
		return nil, nil, err
	}
	if k = c.decodeKey(c.row(store.NameAccessKey, in.AccessKeyId)); k == nil || k.UserID != idOf(owner) {
		return nil, nil, noSuchKey(in.AccessKeyId)
	}
	return owner, k, nil
}

func noSuchKey(id string) error {
	return noSuchEntity("The Access Key with id %s cannot be found.", id)
}

type updateKeyInput struct {
	keyInput
	Status string `valid:"required,enum=Active|Inactive"`
}

func updateAccessKey(c *call, in *updateKeyInput) (*none, error) {
	_, k, err := c.openKey(&in.keyInput)
	if err != nil {
		return nil, err
	}
	c.api.iam.SwitchKey(&k.KeyRow, in.Status == "Inactive")
	c.saveKey(k)
	return nil, nil
}

func deleteAccessKey(c *call, in *keyInput) (*none, error) {
	owner, k, err := c.openKey(in)
	if err != nil {
		return nil, err
	}
	c.change(store.NameDelete, k.stored)
	if use := c.row(store.NameKeyUse, in.AccessKeyId); use.ID != 0 {
		c.change(store.NameDelete, use)
	}
	if owner != nil {
		owner.user.Keys = without(owner.user.Keys, in.AccessKeyId)
		c.save(owner)
	}
	return nil, nil
}

type lastUsedView struct {
	LastUsedDate        time.Time
	ServiceName, Region string
}

type lastUsedOutput struct {
	UserName          string
	AccessKeyLastUsed lastUsedView
}

// getAccessKeyLastUsed has the key's owner as its resource, so the key is read before the caller
// is authorized. Whose it is, is not told to a caller who may not ask.
func getAccessKeyLastUsed(c *call, in *keyID) (*lastUsedOutput, error) {
	k := c.decodeKey(c.row(store.NameAccessKey, in.AccessKeyId))
	var err error
	switch {
	case k == nil:
		err = c.authorize("*", nil)
	case k.User == "":
		err = c.authorize(iam.RootARN(c.accountID), nil)
	default:
		_, err = c.open(users, &subject{UserName: k.User}, nil)
	}
	switch {
	case store.Is(err, store.KindDenied):
		return nil, accessDenied("User: %s is not authorized to perform: iam:%s on resource: access key %s", c.Who.ARN(), c.Operation, in.AccessKeyId)
	case err != nil:
		return nil, err
	case k == nil:
		return nil, noSuchKey(in.AccessKeyId)
	}
	use, err := c.api.iam.LastUse(c.Context(), k.stored)
	return &lastUsedOutput{k.view().UserName, lastUsedView{use.Time.Truncate(time.Second), cmp.Or(use.Service, "N/A"), cmp.Or(use.Region, "N/A")}}, err
}
