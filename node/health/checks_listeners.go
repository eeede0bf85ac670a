package health

import (
	"fmt"
	"net"
	"slices"

	pb "github.com/cairn-storage/cairn/proto"
)

// listenersCheck never fails. An open listener is the operator's choice and costs no redundancy, and
// programs take the exit code of `cairn doctor` for the health of the cluster.
const listenersCheck = "listeners"

// The values of [Listener.Reach].
const (
	reachHost    = "local users"
	reachNetwork = "one network"
	reachAll     = "all networks"
)

// The values of [Listener.TLS].
const (
	TLSRequired = "required"
	TLSRemote   = "from other hosts"
	TLSNone     = "none"
)

// reachOf says who can connect to an address, unless a firewall keeps them out.
func reachOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	switch {
	case host == "localhost" || ip.IsLoopback():
		return reachHost
	case host == "" || ip.IsUnspecified():
		return reachAll
	}
	return reachNetwork
}

// listeners returns the listeners of the nodes that reported theirs. Equal ones share an entry.
func (f *Facts) listeners() (all []Listener) {
	type key struct {
		name, address, tls, authentication string
		acknowledged                       bool
	}
	index := map[key]int{}
	for _, n := range f.Nodes {
		for _, l := range f.ReportOf(n.Id).GetListeners() {
			k := key{l.Name, l.Address, l.Tls, l.Authentication, l.Acknowledged}
			if _, seen := index[k]; !seen {
				index[k] = len(all)
				all = append(all, Listener{
					Name: l.Name, Address: l.Address, Reach: reachOf(l.Address),
					TLS: l.Tls, Authentication: l.Authentication, Acknowledged: l.Acknowledged,
				})
			}
			shared := &all[index[k]]
			shared.Nodes = append(shared.Nodes, n.Name)
		}
	}
	return all
}

// withoutListeners returns the nodes whose listeners are unknown: they are down or starting.
// The nodes of a dev cluster share a process, and only one of them reports.
func (f *Facts) withoutListeners() (names []string) {
	process := func(r *pb.ReportReply) string {
		return fmt.Sprint(r.GetHost().GetHost(), " ", r.GetHost().GetBoot(), " ", r.GetProcess().GetPid())
	}
	reported := map[string]bool{}
	for _, n := range f.Nodes {
		if r := f.ReportOf(n.Id); len(r.GetListeners()) > 0 && r.GetProcess() != nil {
			reported[process(r)] = true
		}
	}
	for _, n := range f.Nodes {
		if r := f.ReportOf(n.Id); len(r.GetListeners()) == 0 && !reported[process(r)] {
			names = append(names, n.Name)
		}
	}
	return names
}

func okListeners(v *view) string {
	if unknown := v.withoutListeners(); len(unknown) > 0 {
		return "the listeners of " + list(unknown) + " are unknown"
	}
	if slices.ContainsFunc(v.listeners(), isExposed) {
		return "each listener that other hosts reach without TLS is acknowledged"
	}
	return "other hosts reach neither NBD nor S3 without TLS"
}

// isExposed reports whether other hosts reach the listener without TLS. That of NFS serves
// nothing until a filesystem is exported, which has a check of its own.
func isExposed(l Listener) bool { return l.TLS == TLSNone && l.Reach != reachHost && l.Name != "nfs" }

func findListeners(v *view) (out []Condition) {
	exposed := map[string][]string{}
	for _, l := range v.listeners() {
		if isExposed(l) && !l.Acknowledged {
			exposed[l.Name] = append(exposed[l.Name], l.Nodes...)
		}
	}
	if nodes := exposed["nbd"]; len(nodes) > 0 {
		out = append(out, Condition{
			Name: "nbd-without-tls", Severity: Warning, Later: true, Affected: nodes,
			What: fmt.Sprintf("anyone who reaches the NBD port of %s over the network can read and write every volume", list(nodes)),
			Next: "set `nbd_tls: {auto: true}` and restart; in a trusted network, add nbd to the setting acknowledge_no_tls",
		})
	}
	if nodes := exposed["s3"]; len(nodes) > 0 {
		out = append(out, Condition{
			Name: "s3-without-tls", Severity: Info, Affected: nodes,
			What: fmt.Sprintf("S3 on %s uses plain HTTP, so objects, session tokens and new keys cross the network unencrypted", list(nodes)),
			Next: "set s3_tls and restart; in a trusted network or behind a TLS proxy, add s3 to the setting acknowledge_no_tls",
		})
	}
	return out
}
