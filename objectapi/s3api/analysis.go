package s3api

import (
	"context"
	"crypto/tls"
	"maps"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/signedurl"
	"github.com/cairn-storage/cairn/store"
)

// Analysis returns the gateway's buckets for the analyzer.
func (g *Gateway) Analysis() analyzer.Service { return analysis{g} }

type analysis struct{ g *Gateway }

// request returns one that has come over TLS, without headers or a body, and gets no answer.
func (a analysis) request(ctx context.Context, operationName string) *request {
	r := &http.Request{Header: http.Header{"Authorization": {"given"}}, TLS: &tls.ConnectionState{Version: tls.VersionTLS13}}
	return &request{g: a.g, r: r.WithContext(ctx), op: &operation{name: operationName}}
}

// Resources implements [analyzer.Service].
func (a analysis) Resources(ctx context.Context, owner string) (all []analyzer.Resource, err error) {
	q := a.request(ctx, "")
	err = a.g.buckets.Each(ctx, owner, func(b *bucket.Bucket) error {
		block, err := q.effectiveBlock(b)
		if err != nil {
			return err
		}
		r, err := authz.Exposure(b, block)
		if err != nil {
			return err
		}
		signers, err := signedurl.Signers.Of(b)
		for _, s := range signers {
			r.Grants = append(r.Grants, analyzer.Access{
				Principal: "holders of signed URLs", Via: "signer " + s.ID,
				Actions: []string{authz.GetObject}, Resources: []string{b.ARN() + "/" + s.Value.Prefix + "*"},
			})
		}
		all = append(all, r)
		return err
	})
	return all, err
}

// Explain implements [analyzer.Service].
func (a analysis) Explain(ctx context.Context, asked *analyzer.Question) (*analyzer.Explanation, error) {
	path, ok := strings.CutPrefix(asked.Resource, authz.ARNPrefix)
	if !ok || authz.OfAccount(asked.Action) {
		return nil, nil
	}
	how, ok := authz.AskingFor(asked.Action)
	if !ok {
		return nil, &store.Error{Op: "explain", Kind: store.KindInvalid, Resource: asked.Action, Hint: "no operation on a bucket or an object needs this action"}
	}
	q := a.request(ctx, how.Operation)
	q.bucket, q.key, _ = strings.Cut(path, "/")
	if authz.OnKey(how.Action) != (q.key != "") {
		return nil, &store.Error{Op: "explain", Kind: store.KindInvalid, Resource: asked.Resource, Hint: "an action on objects needs arn:aws:s3:::BUCKET/KEY, one on a bucket arn:aws:s3:::BUCKET"}
	}
	q.query = uri.Query{{Name: "x-amz-request-payer", Value: "requester"}}
	if id := asked.Keys["s3:versionid"]; len(id) > 0 {
		q.query = append(q.query, uri.Param{Name: "versionId", Value: id[0]})
	} else if how.Versioned && !asked.Every {
		return nil, &store.Error{Op: "explain", Kind: store.KindInvalid, Resource: asked.Action, Hint: "name the version by the key s3:VersionId"}
	}
	if asked.Who != nil {
		q.who = &sigv4.Caller{Identity: asked.Who}
	}
	var err error
	if q.contents, err = q.lookupBucket(q.bucket, ""); err != nil {
		return nil, err
	}
	s := q.subject()
	question := s.question(how.Action)
	question.Facts, question.Origin, question.Given = bare{&s}, asked.Origin, maps.Clone(asked.Keys)
	question.Every = asked.Every
	if asked.Every && how.Versioned {
		question.Version = "*"
	}
	e, notes, err := question.Explain()
	if authz.Pays(q.who, q.b) && q.who != nil {
		notes = append(notes, "The requester pays: a request for data must have x-amz-request-payer.")
	}
	if s.missing != nil {
		notes = append(notes, "The object does not exist, so it has neither tags nor an ACL.")
	}
	if err != nil {
		return nil, err
	}
	x := analyzer.NewExplanation(e, notes...)
	x.Owner = q.b.Owner
	x.DependsOn = asked.Unknown(question.Given)
	err = q.checkCaller()
	write := !strings.HasPrefix(how.Action, "s3:Get") && !strings.HasPrefix(how.Action, "s3:List")
	if err == nil && q.home != nil && (q.key != "" || how.Action == authz.ListBucket) {
		err = q.g.dirs.Forbids(iam.WithCaller(ctx, asked.Who, asked.Origin), q.b.Doc(bucket.FieldDirectory), write)
	}
	if x.Allowed && err != nil {
		x.Allowed, x.Reason = false, toS3(err).Message
	}
	return x, nil
}

// bare are the facts of a request that has no body and names no upload.
type bare struct{ *subject }

func (bare) Upload() (*machine.Upload, error) { return nil, nil }
func (bare) Document() ([]byte, error)        { return nil, nil }
