package gateway

import (
	"context"
	"maps"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/store"
)

// NewAnalyzer returns an analyzer of all that a process serves.
func NewAnalyzer(region string, users *iam.Service, keys *kms.Service, s3 *Server, v *Volumes, f *Files) *analyzer.Analyzer {
	snapshots := volumeAnalysis{v.Service, region}
	return &analyzer.Analyzer{IAM: users, Region: region, Services: map[string]analyzer.Service{
		"s3": s3.gateway.Analysis(), "ec2": snapshots, "elasticfilesystem": fileAnalysis{f, region},
		"kms": keyAnalysis{keys, region}, "iam": analyzer.Roles{IAM: users},
	}}
}

// anonymous explains a request without a signature to a service that takes none.
func anonymous(q *analyzer.Question) *analyzer.Explanation {
	return q.Ask(iam.Request{Action: q.Action, Resource: q.Resource}, "This service accepts only signed requests.")
}

type volumeAnalysis struct {
	volumes *control.Service
	region  string
}

func (a volumeAnalysis) Resources(ctx context.Context, owner string) (all []analyzer.Resource, err error) {
	for s, err := range a.volumes.SharedSnapshots(ctx, control.Operator) {
		if err != nil {
			return nil, err
		}
		if owner != "" && s.Owner != owner {
			continue
		}
		r := analyzer.Resource{ARN: permit.Snapshot(a.region, s).ARN, Owner: s.Owner}
		share := func(with string) {
			r.Grants = append(r.Grants, analyzer.Access{Principal: with, Public: with == analyzer.Everyone, Via: "createVolumePermission", Actions: permit.Shareable})
		}
		if s.Public {
			share(analyzer.Everyone)
		}
		for _, id := range s.Users {
			share(iam.RootARN(iam.AccountID(id)))
		}
		all = append(all, r)
	}
	return all, nil
}

func (a volumeAnalysis) Explain(ctx context.Context, q *analyzer.Question) (*analyzer.Explanation, error) {
	switch {
	case q.Who == nil:
		return anonymous(q), nil
	case !strings.Contains(q.Resource, ":volume/vol-") && !strings.Contains(q.Resource, ":snapshot/snap-"):
		return nil, nil
	}
	r, err := permit.Find(ctx, a.volumes, a.region, q.Resource)
	if err != nil {
		return nil, err
	}
	if strings.EqualFold(q.Action, "ec2:ModifyVolume") {
		return explainModification(*q, r), nil
	}
	return q.Ask(r.Request(q.Action, q.Who)), nil
}

// explainModification asks about a volume as it is and as it will be, like volumeops.Service.Modify.
func explainModification(q analyzer.Question, volume permit.Resource) *analyzer.Explanation {
	changed := []string{"ec2:volumesize", "ec2:volumetype", "ec2:volumeiops", "ec2:volumethroughput"}
	before := q
	before.Keys = maps.Clone(q.Keys)
	for _, key := range changed {
		delete(before.Keys, key)
	}
	x := before.Ask(volume.Request(q.Action, q.Who))
	if !x.Allowed {
		return x
	}
	q.Changed = changed
	return q.Ask(volume.Request(q.Action, q.Who))
}

type fileAnalysis struct {
	files  *Files
	region string
}

func (a fileAnalysis) Resources(ctx context.Context, owner string) (all []analyzer.Resource, err error) {
	list, err := a.files.List(ctx, owner)
	if err != nil {
		return nil, err
	}
	for _, f := range list {
		r, err := guard.ResourceOf(f, a.region)
		if err != nil {
			return nil, err
		}
		all = append(all, analyzer.Resource{ARN: f.ARN(a.region), Owner: f.Owner, Policy: r.Policy()})
	}
	return all, nil
}

func (a fileAnalysis) Explain(ctx context.Context, q *analyzer.Question) (*analyzer.Explanation, error) {
	_, id, ok := strings.Cut(q.Resource, ":file-system/")
	switch {
	case q.Who == nil:
		return anonymous(q), nil
	case !ok || id == "*":
		return nil, nil
	}
	f, err := a.files.Find(ctx, id)
	if err != nil {
		return nil, err
	}
	if f.ARN(a.region) != q.Resource {
		return nil, &store.Error{Op: "explain", Kind: store.KindNotFound, Resource: q.Resource, Hint: "its ARN is " + f.ARN(a.region)}
	}
	r, err := guard.ResourceOf(f, a.region)
	if err != nil {
		return nil, err
	}
	var accessPoint string
	if arns := q.Keys[guard.KeyAccessPoint]; len(arns) > 0 {
		_, accessPoint, _ = strings.Cut(arns[0], "/")
	}
	request, err := r.Request(q.Who, q.Action, accessPoint)
	if err != nil {
		return nil, err
	}
	return q.Ask(request), nil
}

type keyAnalysis struct {
	keys   *kms.Service
	region string
}

func (a keyAnalysis) Resources(ctx context.Context, owner string) (all []analyzer.Resource, err error) {
	keys, err := a.keys.Keys(ctx, owner)
	if err != nil {
		return nil, err
	}
	for _, k := range keys {
		if k.Owner == "" { // the cluster's, and no account's
			continue
		}
		r := analyzer.Resource{ARN: k.ARN(a.region), Owner: k.Owner, Deputy: func(string) bool { return true }}
		if r.Policy, err = k.Policy(); err != nil {
			return nil, err
		}
		for _, g := range k.Grants {
			access := analyzer.Access{Principal: g.Grantee.Name, Via: "grant " + g.ID}
			for _, operation := range g.Operations {
				access.Actions = append(access.Actions, "kms:"+operation)
			}
			r.Grants = append(r.Grants, access)
		}
		all = append(all, r)
	}
	return all, nil
}

func (a keyAnalysis) Explain(ctx context.Context, q *analyzer.Question) (*analyzer.Explanation, error) {
	action, ok := strings.CutPrefix(q.Action, "kms:")
	switch {
	case q.Who == nil:
		return anonymous(q), nil
	case !ok || !strings.Contains(q.Resource, ":key/"):
		return nil, nil
	}
	name, err := kms.ParseName(q.Resource)
	if err != nil {
		return nil, err
	}
	k, err := a.keys.Find(ctx, "", name)
	if err != nil {
		return nil, err
	}
	if k.Owner == "" {
		return nil, &store.Error{Op: "explain", Kind: store.KindInvalid, Resource: q.Resource, Hint: "the key belongs to the cluster and has no policy"}
	}
	r, err := k.Request(ctx, kms.Use{Action: action}, q.Who, q.Origin)
	if err != nil {
		return nil, err
	}
	return q.Ask(*r), nil
}
