package console

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/units"
	"github.com/cairn-storage/cairn/server/console/ui"
)

const (
	maxLinkLife = 7 * 24 * time.Hour // of Signature Version 4
	maxTags     = 10                 // of an object
)

func shareObject(v *visit) (*action, error) {
	o := v.object()
	if _, err := o.head(); err != nil {
		return nil, err
	}
	ends := "It stops working earlier if your access key is removed."
	if v.who.Session != nil {
		ends = "It stops working when " + v.sessionEnd() + "."
	}
	return &action{title: "Share by link", submit: "Create the link", back: o.back(), intro: ui.P("Anyone with the link can download the object. " + ends), fields: []ui.Field{
		filled(needed("life", "Valid for", "Up to 7 days."), "1d", "15m", "1h", "1d", "7d"),
		filled(needed("endpoint", "S3 address", "As the recipient reaches it. The link works only with this address."), v.s3Endpoint()),
	}, plan: func(in *input) step {
		life, err := units.ParseDuration(in.text("life"))
		if err != nil || life < time.Second || life > maxLinkLife {
			in.reject("life", "use a time from 1s to 7d, such as 12h")
		}
		endpoint := strings.TrimSuffix(in.text("endpoint"), "/")
		reach := ""
		if u, err := url.Parse(endpoint); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.Scheme+"://"+u.Host != endpoint {
			in.reject("endpoint", "use an address such as https://s3.example.com")
		} else if isLoopback(u.Hostname()) {
			reach = ". Its address is a loopback address, so it does not reach this cluster from other hosts"
		}
		valid := "for " + ui.Seconds(life.Seconds())
		if v.who.Session != nil && v.who.Session.Expires.Before(clustertime.Now().Add(life)) {
			valid = "until " + v.sessionEnd()
		}
		var address string
		command := sh("aws "+v.awsFlags(cmp.Or(endpoint, v.s3Endpoint()))+" s3 presign", "s3://"+o.bucket+"/"+o.key, "--expires-in", int(life.Seconds()))
		return step{
			command: when(o.version == "", command), // the AWS CLI can share only the current version
			done:    "The link is valid " + valid + reach, result: func() any { return ui.Command(address) },
			run: func() error {
				signed, err := s3.NewPresignClient(v.S3).PresignGetObject(v.ctx, &s3.GetObjectInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version)},
					s3.WithPresignExpires(life), s3.WithPresignClientFromClientOptions(func(c *s3.Options) { c.BaseEndpoint = &endpoint }))
				if err == nil {
					address = signed.URL
				}
				return err
			},
		}
	}}, nil
}

func (v *visit) sessionEnd() string {
	return "your session ends, at " + v.who.Session.Expires.UTC().Format("15:04 UTC on January 2")
}

func deleteObject(v *visit) (*action, error) {
	o := v.object()
	warning, err := v.deletionWarning()
	a := &action{title: "Delete the object", back: o.back(), name: o.name(), loss: "The object " + o.key + " is deleted." + warning}
	s := step{
		command: when(o.checkDeletable() == nil, sh("aws s3api delete-object", o.flags())),
		check:   o.checkDeletable, run: o.delete, done: "Deleted " + o.name() + ".", next: to(v.toFolderOf(o.key).URL),
	}
	if o.version != "" {
		a.title, a.back, a.loss = "Delete the version", o.at("").back(), "The version "+o.version+" of "+o.key+" is deleted permanently."
		s.done, s.next = "Deleted the version "+o.version+".", nil
		// S3 rejects HEAD of a delete marker as a method that is not allowed.
		if _, err := o.head(); hasCode(err, "MethodNotAllowed") {
			a.title, a.loss, a.intro = "Remove the delete marker", "", ui.P("If the marker is the newest version, the one before it becomes current again.")
			s.done = "Removed the delete marker."
		}
	}
	a.plan = fixed(s)
	return a, err
}

func restoreVersion(v *visit) (*action, error) {
	o := v.object()
	head, err := o.head()
	if err != nil {
		return nil, err
	}
	current := o.at("")
	return &action{
		title: "Restore the version", back: current.back(),
		intro: ui.P("A copy of the version from ", head.LastModified, " becomes the current one. All other versions stay. The copy does not get the version’s ACL, retention or legal hold."),
		plan: fixed(step{
			command: when(o.checkRestorable() == nil, o.copyCommand(current, head, true)),
			done:    "Restored the version " + o.version + ".", check: o.checkRestorable, timeout: bulkTime,
			run: func() error {
				ctx, err := o.keepingOtherVersions()
				if err != nil {
					return err
				}
				return failure(o.copyTo(ctx, current, head, true))
			},
		}),
	}, nil
}

// checkRestorable finds what would keep the version from being copied onto its key.
func (o object) checkRestorable() error {
	current := o.at("")
	head, err := o.checkReadable()
	if err != nil {
		return err
	}
	tags, err := o.tags()
	if err != nil {
		return err
	}
	for _, p := range o.copyPermissions(current, head, tags, true) {
		if err := p.check(); err != nil {
			return err
		}
	}
	b, err := o.inspect(o.bucket)
	if err != nil {
		return err
	}
	room, err := o.inspector().RoomInBucket(o.ctx, b, "")
	needed := demand{Bytes: aws.ToInt64(head.ContentLength), Items: 1}
	return cmp.Or(err, o.checkKeepsOtherVersions(), o.checkEncryptable(current, head), needed.checkAgainst(room))
}

func tagObject(v *visit) (*action, error) {
	o := v.object()
	now, err := v.S3.GetObjectTagging(v.ctx, &s3.GetObjectTaggingInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version)})
	if err != nil {
		return nil, err
	}
	// A tag's key may contain "=" itself, so the separator has spaces.
	var lines []string
	for _, t := range now.TagSet {
		lines = append(lines, aws.ToString(t.Key)+" = "+aws.ToString(t.Value))
	}
	field := document("tags", "Tags", fmt.Sprintf("One on each line, as key = value. At most %d.", maxTags), strings.Join(lines, "\n"))
	return &action{title: "Edit the tags", submit: "Save", back: o.back(), fields: []ui.Field{field}, plan: func(in *input) step {
		tags := &types.Tagging{TagSet: []types.Tag{}}
		for text := range strings.Lines(in.exact("tags")) {
			text = strings.TrimRight(text, "\r\n")
			key, value, spaced := strings.Cut(text, " = ")
			if !spaced {
				key, value, _ = strings.Cut(text, "=")
			}
			if i := slices.Index(lines, text); i >= 0 { // an unchanged line keeps its tag exactly
				tags.TagSet = append(tags.TagSet, now.TagSet[i])
			} else if strings.TrimSpace(text) != "" {
				tags.TagSet = append(tags.TagSet, types.Tag{Key: aws.String(strings.TrimSpace(key)), Value: aws.String(strings.TrimSpace(value))})
			}
		}
		return step{command: sh("aws s3api put-object-tagging", o.flags(), "--tagging", cliJSON(tags)), done: "Saved the tags.", run: func() error {
			return failure(v.S3.PutObjectTagging(v.ctx, &s3.PutObjectTaggingInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version), Tagging: tags}))
		}}
	}}, nil
}

func retainObject(v *visit) (*action, error) {
	o := v.object()
	return &action{
		title: "Set the retention", back: o.back(), name: o.name(), intro: ui.P("The bucket must have Object Lock."),
		loss: "The version cannot be deleted until that day. In compliance mode nobody can shorten that, not even the root user.",
		fields: []ui.Field{
			choice("mode", "Mode", "", option("GOVERNANCE", "Governance: users with a special permission can lift it"), option("COMPLIANCE", "Compliance: nobody can lift it")),
			needed("until", "Until", "A date such as 2030-12-31, in UTC, or a time from now such as 90d."),
		},
		plan: func(in *input) step {
			until := in.moment("until", clustertime.Now())
			retention := &types.ObjectLockRetention{Mode: types.ObjectLockRetentionMode(in.text("mode")), RetainUntilDate: &until}
			return step{command: sh("aws s3api put-object-retention", o.flags(), "--retention", cliJSON(retention)), done: "Set the retention.", run: func() error {
				return failure(v.S3.PutObjectRetention(v.ctx, &s3.PutObjectRetentionInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version), Retention: retention}))
			}}
		},
	}, nil
}

func holdObject(v *visit) (*action, error) {
	o := v.object()
	head, err := o.head()
	if err != nil {
		return nil, err
	}
	field := toggle("hold", "Hold this version", "It cannot be deleted while the hold is on. The bucket must have Object Lock.", head.ObjectLockLegalHoldStatus == "ON")
	if head.ObjectLockLegalHoldStatus == "" && !o.surely("s3:GetObjectLegalHold") {
		field = choice(field.Name, field.Label, "A policy hides whether it is held now. "+field.Help, option("", "Choose one"), option("on", "On"), option("off", "Off"))
		field.Required = true
	}
	return &action{title: "Legal hold", submit: "Save", back: o.back(), fields: []ui.Field{field}, plan: func(in *input) step {
		hold := &types.ObjectLockLegalHold{Status: cmp.Or(when(in.exact("hold") == "on", types.ObjectLockLegalHoldStatusOn), types.ObjectLockLegalHoldStatusOff)}
		return step{command: sh("aws s3api put-object-legal-hold", o.flags(), "--legal-hold", "Status="+hold.Status), done: "Saved the legal hold.", run: func() error {
			return failure(v.S3.PutObjectLegalHold(v.ctx, &s3.PutObjectLegalHoldInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version), LegalHold: hold}))
		}}
	}}, nil
}
