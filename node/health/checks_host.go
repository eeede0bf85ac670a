package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/internal/bootid"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// wantFiles is the limit of open files below which a busy node may run out:
// connections of clients, and the files of the index.
const wantFiles = 65_536

// hosts calls f once for each machine that answered, with one of its nodes.
func (v *view) hosts(f func(n Node, h *pb.HostReport)) {
	seen := map[string]bool{}
	for _, n := range v.allNodes() {
		if !n.Reachable {
			continue
		}
		h := v.Reports[placement.NodeID(n.ID)].Host
		if key := h.GetHost() + h.GetBoot(); !seen[key] {
			seen[key] = true
			f(n, h)
		}
	}
}

func okOpenFiles(*view) string {
	return fmt.Sprintf("every node can open at least %d files", wantFiles)
}

func findOpenFiles(v *view) (out []Condition) {
	v.hosts(func(n Node, h *pb.HostReport) {
		if h.GetOpenFiles() == 0 || h.GetOpenFiles() >= wantFiles {
			return
		}
		out = append(out, Condition{
			Name: "open-files", Severity: Info, Affected: []string{n.Name},
			What: fmt.Sprintf("node %s can open only %d files", n.Name, h.GetOpenFiles()),
			Next: fmt.Sprintf("raise the limit to %d: LimitNOFILE= in the unit, or ulimit -n", wantFiles),
		})
	})
	return out
}

func okHugePages(*view) string { return "transparent huge pages are set to always or madvise" }

func findHugePages(v *view) (out []Condition) {
	v.hosts(func(n Node, h *pb.HostReport) {
		if h.GetHugePages() != "never" {
			return
		}
		out = append(out, Condition{
			Name: "huge-pages", Severity: Info, Affected: []string{n.Name},
			What: fmt.Sprintf("transparent huge pages are disabled on %s, which increases CPU use", n.Name),
			Next: "echo madvise > /sys/kernel/mm/transparent_hugepage/enabled",
		})
	})
	return out
}

func okBootID(*view) string { return "every node can read its host's boot id" }

// findBootID reports nodes that cannot tell a restart of their process from a power loss.
func findBootID(v *view) (out []Condition) {
	for _, id := range slices.Sorted(maps.Keys(v.Reports)) {
		if h := v.ReportOf(uint32(id)).GetHost(); h.GetBootError() != "" {
			name := v.nodeName(uint32(id))
			out = append(out, Condition{
				Name: "boot-id-hidden", Severity: Warning, Later: true, Affected: []string{name},
				What:   fmt.Sprintf("node %s cannot read the boot id (%s)", name, h.GetBootError()),
				detail: "each restart counts as a power loss, which can leave volumes impaired",
				Next:   bootid.Advice,
			})
		}
	}
	return out
}
