package export

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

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
		Effect: "Allow", Principal: "*", Action: []string{guard.ActionMount}, Resource: f.ARN(region),
		Condition: map[string]map[string]string{
			"IpAddress":    {keySource: r.Network.String()},
			"StringEquals": {"aws:PrincipalType": "Anonymous"},
		},
	}
	if !r.ReadOnly {
		s.Action = append(s.Action, guard.ActionWrite)
	}
	if r.Root {
		s.Action = append(s.Action, guard.ActionRoot)
	}
	if r.AccessPoint != "" {
		s.Condition["StringEquals"][keyAccessPoint] = f.AccessPointARN(region, r.AccessPoint)
	}
	return s
}

// ruleOf returns the rule that a statement is. One that was edited into another form is none.
func ruleOf(text json.RawMessage, f *catalog.Filesystem, region string) (r Rule, ok bool) {
	var s statement
	if json.Unmarshal(text, &s) != nil {
		return r, false
	}
	r.Network, _ = netip.ParsePrefix(s.Condition["IpAddress"][keySource])
	_, r.AccessPoint, _ = strings.Cut(s.Condition["StringEquals"][keyAccessPoint], "/")
	r.ReadOnly = !slices.Contains(s.Action, guard.ActionWrite)
	r.Root = slices.Contains(s.Action, guard.ActionRoot)
	return r, reflect.DeepEqual(s, r.statement(f, region))
}
