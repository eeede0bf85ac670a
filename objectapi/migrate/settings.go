package migrate

import (
	"context"
	"errors"
	"fmt"
	"strings"

	buckets "github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/cors"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/minio"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// syncVersioning fails the bucket if it cannot be locked, since its versions would lose their protection.
func (b *bucket) syncVersioning(ctx context.Context) error {
	if b.versioning == "" && b.SourceIsCurrent && !b.unproven {
		return b.recordSetting(ctx, "versioning", "")
	}
	if b.versioning == "" {
		return nil
	}
	w := s3xml.NewWriter("VersioningConfiguration")
	w.Text("Status", b.versioning)
	if err := b.apply(ctx, "versioning", w.Bytes()); err != nil {
		return fmt.Errorf("set versioning: %w", err)
	}
	if !b.locked {
		return nil
	}
	if err := b.apply(ctx, "object-lock", b.lock); err != nil {
		return fmt.Errorf("enable Object Lock: %w", err)
	}
	return nil
}

func (b *bucket) syncSettings(ctx context.Context) error {
	if err := b.carry(ctx, "tagging", b.translateTags); err != nil {
		return err
	}
	if err := b.carry(ctx, "cors", b.translateCORS); err != nil {
		return err
	}
	return b.carry(ctx, "encryption", b.translateEncryption)
}

func validTag(key, value string) bool {
	return buckets.ValidTagText(key, 1, machine.MaxTagKey) && buckets.ValidTagText(value, 0, machine.MaxTagValue) && !strings.HasPrefix(key, "aws:")
}

const invalidTag = `its tag %q is not copied; a tag has only letters, digits, spaces and + - = . _ : / @, and does not begin with "aws:"`

func (b *bucket) translateTags(doc []byte) ([]byte, error) {
	root, err := s3xml.Parse(doc)
	if err != nil || root.Child("TagSet") == nil {
		return nil, notValid(err)
	}
	w := s3xml.NewWriter("Tagging")
	w.Open("TagSet")
	kept := 0
	for _, tag := range root.Child("TagSet").Children {
		key, _ := tag.Value("Key")
		value, _ := tag.Value("Value")
		if !validTag(key, value) {
			b.omit("tagging", invalidTag, key)
			continue
		}
		writeNode(w, tag)
		kept++
	}
	if kept == 0 {
		return nil, nil
	}
	return w.Bytes(), nil
}

// notValid marks the error of a parser, if there is one, as not worth a retry.
func notValid(err error) error {
	if err == nil {
		return nil
	}
	return permanent{err}
}

func (b *bucket) translateCORS(doc []byte) ([]byte, error) {
	root, err := s3xml.Parse(doc)
	if err != nil {
		return nil, notValid(err)
	}
	var kept []*s3xml.Node
	for i, rule := range root.Children {
		if _, err := cors.Setting.Parse(document(cors.Root, rule)); err != nil {
			b.omit("cors", "CORS rule %d is not copied: %v", i+1, err)
			continue
		}
		kept = append(kept, rule)
	}
	return document(cors.Root, kept...), nil
}

// document returns a setting with the given rules; nil if there are none.
func document(root string, rules ...*s3xml.Node) []byte {
	if len(rules) == 0 {
		return nil
	}
	w := s3xml.NewWriter(root)
	for _, rule := range rules {
		writeNode(w, rule)
	}
	return w.Bytes()
}

func (b *bucket) translateEncryption(doc []byte) ([]byte, error) {
	root, err := s3xml.Parse(doc)
	algorithm := root.Child("Rule").Child("ApplyServerSideEncryptionByDefault").Trimmed("SSEAlgorithm")
	if algorithm == "" {
		return nil, notValid(err)
	}
	b.defaultsToKMS = algorithm != "AES256"
	if b.defaultsToKMS {
		algorithm = "aws:kms"
		b.reportKMS()
	}
	return encryptionConfig(algorithm), nil
}

func encryptionConfig(algorithm string) []byte {
	w := s3xml.NewWriter("ServerSideEncryptionConfiguration")
	w.Open("Rule")
	w.Open("ApplyServerSideEncryptionByDefault")
	w.Text("SSEAlgorithm", algorithm)
	return w.Bytes()
}

func (b *bucket) syncLifecycle(ctx context.Context) error {
	return b.carry(ctx, "lifecycle", func(doc []byte) ([]byte, error) {
		doc, err := translateLifecycle(doc, b.minio, func(problem string) { b.omit("lifecycle", "%s", problem) })
		return doc, notValid(err)
	})
}

func (b *bucket) translatePolicy(doc []byte, note func(string)) (translated []byte, public bool, err error) {
	translated, public, err = minio.BucketPolicy(doc, minio.Bucket{Name: b.name, Target: b.target, FromMinIO: b.minio}, note)
	return translated, public, notValid(err)
}

// findCopiedPolicy sets b.policy if the cluster's bucket has the policy of an earlier run, or the one that this run would give it.
func (b *bucket) findCopiedPolicy(ctx context.Context) error {
	have, err := b.clusterSetting(ctx, "policy")
	if have == nil {
		return err
	}
	digest := wire.Digest(have)
	if b.adopted || digest == b.recorded("policy") {
		b.policy = digest
		return nil
	}
	doc, err := b.sourceSetting(ctx, "policy")
	if temporary(err) {
		return err
	}
	want, _, _ := b.translatePolicy(doc, func(string) {}) // syncPolicy reports its problems
	if wire.Digest(want) == digest {
		b.policy = digest
	}
	return nil
}

// syncPolicy lifts Block Public Access only while the bucket is public in the source.
func (b *bucket) syncPolicy(ctx context.Context) error {
	public := false
	err := b.carry(ctx, "policy", func(doc []byte) (_ []byte, err error) {
		doc, public, err = b.translatePolicy(doc, func(problem string) { b.omit("policy", "its policy: %s", problem) })
		if !public || err != nil {
			return doc, err
		}
		block, err := b.sourceSetting(ctx, "publicAccessBlock")
		if err != nil {
			return nil, err
		}
		root, _ := s3xml.Parse(block)
		if root.Trimmed("RestrictPublicBuckets") == "true" {
			public = false
			return nil, permanent{errors.New("it is public, but the source blocks public access")}
		}
		return doc, b.apply(ctx, "publicAccessBlock", publicAccessBlock(false))
	})
	if err != nil || public || b.recorded("publicAccessBlock") == "" || b.recorded("policy") != "" {
		return err
	}
	return b.apply(ctx, "publicAccessBlock", nil)
}

// publicAccessBlock returns a block of public ACLs, and of public policies if that is set.
func publicAccessBlock(policies bool) []byte {
	w := s3xml.NewWriter("PublicAccessBlockConfiguration")
	w.Bool("BlockPublicAcls", true)
	w.Bool("IgnorePublicAcls", true)
	w.Bool("BlockPublicPolicy", policies)
	w.Bool("RestrictPublicBuckets", policies)
	return w.Bytes()
}
