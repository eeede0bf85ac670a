package export

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/internal/forwarded"
)

// Rule admits the clients of a network. It is stored as a statement of the filesystem's policy.
type Rule struct {
	Network     netip.Prefix
	AccessPoint string // if set, the network may mount nothing else
	ReadOnly    bool
	Root        bool // user 0 and group 0 are not squashed
}

// replaces reports whether r takes the place of another rule. A network has one rule for the whole filesystem,
// or one for each of its access points.
func (r Rule) replaces(old Rule) bool {
	return r.Network == old.Network && (r.AccessPoint == old.AccessPoint || r.AccessPoint == "" || old.AccessPoint == "")
}

// ParseNetwork reads an IP address or a CIDR prefix.
func ParseNetwork(s string) (netip.Prefix, error) {
	if p, err := netip.ParsePrefix(s); err == nil && p != p.Masked() {
		return netip.Prefix{}, invalid("%s is ambiguous; use %s for the host, or %s for its whole network", p, p.Addr(), p.Masked())
	}
	networks, err := forwarded.Parse([]string{s})
	if err != nil || len(networks) != 1 {
		return netip.Prefix{}, invalid("%.80q is not a network; use an IP address, or a prefix such as 10.0.0.0/16", s)
	}
	return networks[0].Masked(), nil
}

const (
	keySource      = "aws:SourceIp"
	keyAccessPoint = "elasticfilesystem:AccessPointArn"
)

// statement is the form of a rule in a policy.
type statement struct {
	Sid, Effect, Principal string
	Action                 []string
	Resource               string
	Condition              map[string]map[string]string
}

// statement returns the rule for a filesystem. It applies to anonymous callers only, so it gives no
// user and no other account a new right.
func (r Rule) statement(f *catalog.Filesystem, region string) statement {
	s := statement{
		Sid:    fmt.Sprintf("NFS%016x", xxhash.Sum64String(r.Network.String()+r.AccessPoint)),
		Effect: "Allow", Principal: "*", Action: r.Actions(), Resource: f.ARN(region),
		Condition: map[string]map[string]string{
			"IpAddress":    {keySource: r.Network.String()},
			"StringEquals": {"aws:PrincipalType": "Anonymous"},
		},
	}
	if r.AccessPoint != "" {
		s.Condition["StringEquals"][keyAccessPoint] = f.AccessPointARN(region, r.AccessPoint)
	}
	return s
}

// Actions returns what the rule allows.
func (r Rule) Actions() []string {
	actions := []string{guard.ActionMount}
	if !r.ReadOnly {
		actions = append(actions, guard.ActionWrite)
	}
	if r.Root {
		actions = append(actions, guard.ActionRoot)
	}
	return actions
}

// ruleOf returns the rule that a statement is, however its lists are spelt. One that was edited to mean something else is none.
func ruleOf(o policy.Outline, f *catalog.Filesystem, region string) (r Rule, ok bool) {
	if o.Effect != policy.Allow || !o.Everyone || len(o.Principals) > 0 || o.NotPrincipal || o.NotAction || o.NotResource || len(o.Resources) != 1 {
		return r, false
	}
	s := statement{Sid: o.Sid, Effect: "Allow", Principal: "*", Resource: o.Resources[0], Condition: map[string]map[string]string{}}
	for _, c := range o.Conditions {
		if len(c.Values) != 1 {
			return r, false
		}
		if s.Condition[c.Operator] == nil {
			s.Condition[c.Operator] = map[string]string{}
		}
		s.Condition[c.Operator][c.Key] = c.Values[0]
	}
	r.Network, _ = netip.ParsePrefix(s.Condition["IpAddress"][keySource])
	_, r.AccessPoint, _ = strings.Cut(s.Condition["StringEquals"][keyAccessPoint], "/")
	r.ReadOnly = !slices.Contains(o.Actions, guard.ActionWrite)
	r.Root = slices.Contains(o.Actions, guard.ActionRoot)
	want := r.statement(f, region)
	s.Action = slices.Sorted(slices.Values(o.Actions))
	slices.Sort(want.Action)
	return r, reflect.DeepEqual(s, want)
}
