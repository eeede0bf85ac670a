package migrate

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// carry copies a setting through translate, which may return nil. The copy of a setting that the
// source lacks, or that cannot be carried over, is removed.
func (b *bucket) carry(ctx context.Context, name string, translate func([]byte) ([]byte, error)) error {
	doc, err := b.sourceSetting(ctx, name)
	if temporary(err) {
		return err
	}
	if err != nil {
		b.omit(name, "%v", err)
		return nil
	}
	if doc != nil {
		doc, err = translate(doc)
	}
	if err == nil {
		err = b.apply(ctx, name, doc)
	}
	if err == nil || temporary(err) || superseded(err) {
		return err
	}
	b.omit(name, "its %s setting is not copied: %v", name, err)
	if doc == nil && b.recorded(name) == "" {
		return nil
	}
	return b.apply(ctx, name, nil)
}

// apply makes a setting of the cluster's bucket equal to want, which is nil for none. It leaves a
// setting alone that somebody has made, changed or deleted in the cluster.
//
// The record is written after the setting. After a crash in between, the next run finds the
// setting equal to the source's and records it.
func (b *bucket) apply(ctx context.Context, name string, want []byte) error {
	have, err := b.clusterSetting(ctx, name)
	if err != nil {
		return err
	}
	recorded, current := b.recorded(name), digestOf(name, have)
	isDefault := have == nil || current == digestOf(name, defaults[name])
	switch {
	case want != nil && current == digestOf(name, want):
	case want != nil && name == "policy" && policy.Unordered(have) == policy.Unordered(want):
	case want == nil && isDefault:
		current = ""
	case b.unproven:
		return nil
	case !b.adopted && (recorded != "" && current != recorded || recorded == "" && !isDefault):
		return b.keepSetting(ctx, name, want != nil)
	case want == nil && b.NoDelete:
		b.note("its %s setting is kept because of --no-delete", name)
		return nil
	case b.record.Doubt != "":
		b.halted = true
		b.omit("restored", "%s", Withheld("its "+name+" setting differs from the source's and is kept", b.record.Doubt))
		return nil
	default:
		current, err = b.replace(ctx, name, want)
	}
	if err != nil || b.unproven {
		return err
	}
	if name == "policy" && !b.DryRun {
		b.policy = current
	}
	return b.recordSetting(ctx, name, current)
}

// unknownDigest is recorded for a setting that either a user or a run without a record made.
const unknownDigest = "unknown"

// keepSetting reports a setting that is not as a run left it, unless a user has merely added it.
func (b *bucket) keepSetting(ctx context.Context, name string, inSource bool) error {
	if b.unrecorded {
		if err := b.recordSetting(ctx, name, unknownDigest); err != nil {
			return err
		}
	}
	if inSource || b.recorded(name) != "" {
		b.omit(name, "its %s setting differs from the source's and is not as a run left it, so it is kept; --adopt %s replaces it", name, b.name)
	}
	return nil
}

// replace writes or removes a setting, and returns the digest that it then has.
func (b *bucket) replace(ctx context.Context, name string, want []byte) (string, error) {
	switch {
	case want == nil && name == "publicAccessBlock":
		return "", b.write(ctx, b.request(http.MethodPut, name, defaults[name]))
	case want == nil:
		return "", b.write(ctx, b.request(http.MethodDelete, name, nil))
	}
	if err := b.write(ctx, b.request(http.MethodPut, name, want)); err != nil {
		return "", err
	}
	stored, err := b.clusterSetting(ctx, name)
	return digestOf(name, stored), err
}

// clusterSetting returns a setting of the cluster's bucket; nil if it has none.
func (b *bucket) clusterSetting(ctx context.Context, name string) ([]byte, error) {
	if !b.exists {
		return nil, nil
	}
	doc, err := b.read(ctx, b.cluster(), b.request(http.MethodGet, name, nil))
	if unset(err) || err == nil && digestOf(name, doc) == "" {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the cluster's %s setting: %w", name, err)
	}
	return doc, nil
}

// defaults are the settings that a new bucket has.
var defaults = map[string][]byte{"encryption": encryptionConfig("AES256"), "publicAccessBlock": publicAccessBlock(true)}

// digestOf returns a digest that does not depend on how a store writes a setting; "" for an empty one.
func digestOf(name string, doc []byte) string {
	if name != "policy" { // which the cluster keeps as it was written
		root, _ := s3xml.Parse(doc)
		doc = []byte(canonical(root))
	}
	if len(doc) == 0 {
		return ""
	}
	return wire.Digest(doc)
}

// canonical writes an element with its children sorted, and without those that are empty or say what is the default.
func canonical(n *s3xml.Node) string {
	if n == nil || n.Name == "BlockedEncryptionTypes" || n.Name == "BucketKeyEnabled" && n.Text == "false" {
		return ""
	}
	var parts []string
	for _, c := range n.Children {
		parts = append(parts, canonical(c))
	}
	slices.Sort(parts)
	text := strings.Join(parts, "")
	if len(n.Children) == 0 && n.Text != "" {
		text = fmt.Sprintf("%q", n.Text)
	}
	if text == "" {
		return ""
	}
	return n.Name + "(" + text + ")"
}
