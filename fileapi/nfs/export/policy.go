package export

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// Policy is a filesystem's policy, divided into its rules and the rest.
type Policy struct {
	Rules []Rule
	// Others names the other statements that may admit anonymous clients.
	Others []string
	// Denials names those that may refuse them in spite of a rule.
	Denials []string

	fields map[string]json.RawMessage // of the document
	rest   []any                      // the statements that are no rules
	bound  map[string]string          // see [iam.ResourcePolicy]
}

// ReadPolicy returns the policy in a filesystem's settings.
func ReadPolicy(f *catalog.Filesystem, s *catalog.Settings, region string) (*Policy, error) {
	if s.Policy == nil {
		return &Policy{fields: map[string]json.RawMessage{"Version": []byte(`"2012-10-17"`)}}, nil
	}
	compiled, err := s.Policy.Compile(policy.OfFilesystem)
	if err != nil {
		return nil, err
	}
	p := &Policy{bound: s.Policy.Bound}
	if err := json.Unmarshal([]byte(s.Policy.Text), &p.fields); err != nil {
		return nil, err
	}
	var statements []json.RawMessage
	if json.Unmarshal(p.fields["Statement"], &statements) != nil { // a single one needs no list
		statements = []json.RawMessage{p.fields["Statement"]}
	}
	for i, o := range compiled.Outlines() {
		if r, ok := ruleOf(o, f, region); ok {
			p.Rules = append(p.Rules, r)
			continue
		}
		p.rest = append(p.rest, statements[i])
		name := cmp.Or(o.Sid, fmt.Sprintf("#%d", i+1))
		switch {
		case !o.Everyone && !o.NotPrincipal:
		case o.Effect == policy.Allow:
			p.Others = append(p.Others, name)
		default:
			p.Denials = append(p.Denials, name)
		}
	}
	return p, nil
}

// CheckConsent refuses a policy that would admit more NFS clients than its rules do, unless the owner has agreed.
func (p *Policy) CheckConsent(s *catalog.Settings) error {
	if !s.NFS || s.NFSByPolicy || len(p.Others) == 0 {
		return nil
	}
	return invalid(`statement %s of the policy allows the principal "*", which would include anonymous NFS clients; `+
		"name the principals, or run `cairn fs nfs create` with --trust-policy", strings.Join(p.Others, ", "))
}

// Path returns a name under which clients can mount: the filesystem's, unless all rules demand an access point.
func (p *Policy) Path(f *catalog.Filesystem) string {
	if len(p.Rules) == 0 || slices.ContainsFunc(p.Rules, func(r Rule) bool { return r.AccessPoint == "" }) {
		return pathOf(f)
	}
	return p.Rules[len(p.Rules)-1].AccessPoint
}

func pathOf(f *catalog.Filesystem) string {
	if strings.HasPrefix(f.Name, accessPointPrefix) {
		return f.ID()
	}
	return f.Name
}

// encode returns the policy as it is stored, or nil if it has no statement.
func (p *Policy) encode(f *catalog.Filesystem, region string) (*iam.ResourcePolicy, error) {
	statements := slices.Clone(p.rest)
	for _, r := range p.Rules {
		statements = append(statements, r.statement(f, region))
	}
	if len(statements) == 0 {
		return nil, nil
	}
	list, err := json.Marshal(statements)
	if err != nil {
		return nil, err
	}
	p.fields["Statement"] = list
	text, err := json.Marshal(p.fields)
	if err != nil {
		return nil, err
	}
	if len(text) > catalog.MaxPolicy {
		return nil, invalid("the policy would have %d bytes, and may have %d; combine networks into larger ones", len(text), catalog.MaxPolicy)
	}
	stored := &iam.ResourcePolicy{Text: string(text), Bound: p.bound}
	_, err = stored.Compile(policy.OfFilesystem)
	return stored, err
}

// Update is a change of an export.
type Update struct {
	Enabled *bool          // nil: as it is; false also removes all rules
	Revoke  []netip.Prefix // removes the rules of these networks
	Allow   []Rule         // each replaces the rules of its network, except those for other access points
	// TrustPolicy allows [Policy.Others] until the export is switched off.
	TrustPolicy bool
}

// Apply changes a filesystem's settings. It is meant for [catalog.Catalog.Change].
func (u *Update) Apply(f *catalog.Filesystem, s *catalog.Settings, region string) error {
	switch {
	case s.Encryption != nil:
		return invalid("an encrypted filesystem cannot be exported, because NFS clients have no credentials for its key; use `cairn mount`")
	case s.FormerPolicy != "":
		return invalid("its legacy policy is not migrated yet; the node's log says why")
	}
	p, err := ReadPolicy(f, s, region)
	if err != nil {
		return err
	}
	before := slices.Clone(p.Rules)
	if err := u.changeRules(p, s); err != nil {
		return err
	}
	if u.Enabled != nil {
		s.NFS = *u.Enabled
	}
	s.NFSByPolicy = s.NFS && (s.NFSByPolicy || u.TrustPolicy)
	s.NFS = s.NFS && (s.NFSByPolicy || len(p.Rules) > 0)
	if err := p.CheckConsent(s); err != nil || slices.Equal(before, p.Rules) {
		return err
	}
	s.Policy, err = p.encode(f, region)
	return err
}

// Opens reports whether a client may have gained a right by the update that has led to some settings.
// One does if its rule is revoked and a wider one then decides.
func (u *Update) Opens(f *catalog.Filesystem, s *catalog.Settings, region string) bool {
	p, err := ReadPolicy(f, s, region)
	if err != nil || u.Enabled != nil || len(u.Allow) > 0 || s.NFSByPolicy {
		return true
	}
	return slices.ContainsFunc(p.Rules, func(r Rule) bool { return slices.ContainsFunc(u.Revoke, r.Network.Overlaps) })
}

func (u *Update) changeRules(p *Policy, s *catalog.Settings) error {
	if u.Enabled != nil && !*u.Enabled {
		p.Rules = nil
		return nil
	}
	for _, network := range u.Revoke {
		before := len(p.Rules)
		p.Rules = slices.DeleteFunc(p.Rules, func(r Rule) bool { return r.Network == network })
		if len(p.Rules) == before {
			return invalid("no rule is for exactly %s; `cairn fs nfs show NAME` lists the rules", network)
		}
	}
	for _, rule := range u.Allow {
		if rule.Network.Addr().Is4In6() {
			return invalid("%s would match no client; write an IPv4 network as in 10.0.0.0/16", rule.Network)
		}
		if rule.AccessPoint != "" && s.AccessPoint(rule.AccessPoint) == nil {
			return invalid("the filesystem has no access point %.80q; see `aws efs describe-access-points`", rule.AccessPoint)
		}
		p.Rules = slices.DeleteFunc(p.Rules, rule.replaces)
		p.Rules = append(p.Rules, rule)
	}
	return nil
}

func invalid(format string, args ...any) error {
	return store.Errorf(store.KindInvalid, "change NFS export", format, args...)
}

// Port is the standard port of NFS.
const Port = "2049"

// MountCommand returns the Linux command that mounts an export from a listener at host:port.
func MountCommand(address, name string) string {
	i := strings.LastIndex(address, ":")
	if i < 0 {
		return ""
	}
	options := "nfsvers=4.1"
	if port := address[i+1:]; port != Port {
		options += ",port=" + port
	}
	return fmt.Sprintf("mount -t nfs4 -o %s %s:/%s /mnt", options, address[:i], name)
}
