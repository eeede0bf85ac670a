package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// permission is an action that a request needs on an object.
type permission struct {
	on     object
	action string
	keys   []string // all of the request's S3 condition keys, as NAME=VALUE; empty ones are skipped
}

const (
	createsObject   = "s3:ObjectCreationOperation=true"
	createsNoObject = "s3:ObjectCreationOperation=false"
	ifNameIsFree    = "s3:if-none-match=*"
)

// permissions returns what the requests of [relocation.relocate] need.
func (r *relocation) permissions(e entry, head *s3.HeadObjectOutput, tags []types.Tag) []permission {
	from, to := r.ends(e)
	if r.renames() && !e.isMarker() {
		keys := []string{createsObject, ifNameIsFree}
		return []permission{{to, "s3:PutObject", keys}, {from, "s3:GetObject", keys}, {from, "s3:DeleteObject", keys}}
	}
	needed := from.copyPermissions(to, head, tags, r.taken == "replace")
	if !r.move {
		return needed
	}
	unchanged := []string{conditionKey("s3:if-match", aws.ToString(head.ETag))}
	return append(needed,
		permission{from, "s3:DeleteObject", unchanged},
		permission{to, "s3:GetObject", slices.Concat(unchanged, tagKeys("s3:ExistingObjectTag/", tags))},
	)
}

// copyPermissions returns what the requests of [object.copyTo] need.
func (o object) copyPermissions(to object, head *s3.HeadObjectOutput, tags []types.Tag, replace bool) []permission {
	source := "s3:x-amz-copy-source=" + o.bucket + "/" + o.key + when(o.version != "", "?versionId="+o.version)
	free := when(!replace, ifNameIsFree)
	attributes := to.attributeKeys(head)
	tagging := tagKeys("s3:RequestObjectTag/", tags)
	for _, tag := range tags {
		tagging = append(tagging, "s3:RequestObjectTagKeys="+aws.ToString(tag.Key))
	}
	write := func(action string, keys ...string) permission {
		return permission{to, action, slices.Concat(keys, attributes, tagging)}
	}
	read := func(action string, keys ...string) permission {
		return permission{o, action, slices.Concat(keys, attributes)}
	}
	if aws.ToInt64(head.ContentLength) > maxCopy {
		return append(when(len(tags) > 0, []permission{write("s3:PutObjectTagging", createsNoObject)}),
			permission{o, "s3:GetObjectTagging", nil},
			write("s3:PutObject", createsNoObject),
			write("s3:PutObject", createsNoObject, source),
			read("s3:GetObject", createsNoObject, source),
			write("s3:PutObject", createsObject, free),
		)
	}
	keys := []string{createsObject, source, free}
	needed := []permission{write("s3:PutObject", keys...), read("s3:GetObject", keys...)}
	if len(tags) > 0 {
		needed = append(needed, read("s3:GetObjectTagging", keys...), write("s3:PutObjectTagging", keys...))
	}
	return needed
}

// attributeKeys returns the condition keys of the headers that give a copy the attributes of its source.
func (o object) attributeKeys(head *s3.HeadObjectOutput) []string {
	return []string{
		conditionKey("s3:x-amz-storage-class", string(head.StorageClass)),
		conditionKey("s3:x-amz-server-side-encryption", string(o.algorithmOfCopy(head))),
		conditionKey("s3:x-amz-server-side-encryption-aws-kms-key-id", aws.ToString(head.SSEKMSKeyId)),
		conditionKey("s3:x-amz-website-redirect-location", aws.ToString(head.WebsiteRedirectLocation)),
	}
}

func conditionKey(name, value string) string { return when(value != "", name+"="+value) }

func tagKeys(family string, tags []types.Tag) (keys []string) {
	for _, tag := range tags {
		keys = append(keys, family+aws.ToString(tag.Key)+"="+aws.ToString(tag.Value))
	}
	return keys
}

// check is like [visit.foresee], but knows that the request has no other S3 condition keys. So it also
// finds a denial for a missing header or tag.
func (p permission) check() error {
	v := p.on.visit
	a := v.console.analyzer.Load()
	if a == nil {
		return nil
	}
	if p.on.version != "" {
		p.action = cmp.Or(versionActions[p.action], p.action)
		p.keys = append(slices.Clone(p.keys), "s3:VersionId="+p.on.version)
	}
	q := client.AccessQuery{Principal: v.who.ARN(), Action: p.action, Resource: bucketARN(p.on.bucket) + "/" + p.on.key, ConditionKeys: map[string][]string{}}
	for _, key := range p.keys {
		name, value, ok := strings.Cut(key, "=")
		if ok {
			q.ConditionKeys[name] = append(q.ConditionKeys[name], value)
		}
	}
	x, err := a.ExplainTo(v.ctx, analyzer.Asker{Who: v.who, Origin: v.origin(), Access: iam.AdminAccess{Acting: v.who}}, q)
	if err == nil && !x.Allowed && !slices.ContainsFunc(x.DependsOn, isSetOnSending) {
		return withKeys(&refusal{http.StatusForbidden, ui.Sentence(x.Reason)}, p.keys...)
	}
	return nil
}

// isSetOnSending reports whether a condition key gets its value from the signature or the connection.
func isSetOnSending(key string) bool {
	return slices.Contains([]string{"s3:signatureage", "s3:x-amz-content-sha256", "aws:sourceip", "aws:useragent", "aws:referer"}, key)
}
