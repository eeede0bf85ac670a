package kmsapi

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
)

type rotationInput struct {
	ofKey
	RotationPeriodInDays *int `valid:"min=90,max=2560"`
}

func (a *api) enableKeyRotation(q *access.Request, in *rotationInput) (*query.None, error) {
	days := *cmp.Or(in.RotationPeriodInDays, new(kms.DefaultRotationDays))
	k, err := a.key(q, in.KeyId, kms.Use{Keys: iam.Keys{}.Set("kms:RotationPeriodInDays", strconv.Itoa(days))})
	if err != nil {
		return nil, err
	}
	return nil, a.keys.RotateEvery(q.Context(), k.ID, days)
}

func (a *api) disableKeyRotation(q *access.Request, in *ofKey) (*query.None, error) {
	k, err := a.key(q, in.KeyId, kms.Use{})
	if err != nil {
		return nil, err
	}
	return nil, a.keys.RotateEvery(q.Context(), k.ID, 0)
}

type rotationStatus struct {
	KeyId                string
	KeyRotationEnabled   bool
	RotationPeriodInDays int `json:",omitempty"`
	NextRotationDate     time.Time
}

func (a *api) getKeyRotationStatus(q *access.Request, in *ofKey) (*rotationStatus, error) {
	k, err := a.key(q, in.KeyId, kms.Use{})
	if k.State == kms.Deleting {
		k.RotationDays, k.NextRotation = 0, 0
	}
	return &rotationStatus{k.ARN(a.region), k.RotationDays != 0, k.RotationDays, when(k.NextRotation)}, err
}

func (a *api) rotateKeyOnDemand(q *access.Request, in *ofKey) (*ofKey, error) {
	k, err := a.change(q, in.KeyId, a.ops.Rotate)
	return &ofKey{k.ARN(a.region)}, err
}

type rotation struct {
	KeyId, RotationType string
	RotationDate        time.Time
	place               string // sorts as the versions do
}

type rotationList struct {
	Rotations []rotation
	more
}

func (a *api) listKeyRotations(q *access.Request, in *listOfKey) (*rotationList, error) {
	k, err := a.key(q, in.KeyId, kms.Use{})
	out := &rotationList{}
	for i, r := range k.Rotations {
		kind := "ON_DEMAND"
		if r.Automatic {
			kind = "AUTOMATIC"
		}
		out.Rotations = append(out.Rotations, rotation{k.ARN(a.region), kind, when(r.At), fmt.Sprintf("%04d", i)})
	}
	out.Rotations, out.more = page(out.Rotations, in.paging, func(r rotation) string { return r.place })
	return out, err
}
