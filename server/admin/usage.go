package admin

import (
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
	pb "github.com/cairn-storage/cairn/proto"
)

func (h statusHandler) usage(_ *http.Request, f *health.Facts) (any, error) {
	return sumUsage(f), nil
}

func sumUsage(f *health.Facts) *client.ResourceUsage {
	u := &client.ResourceUsage{Processes: []client.ProcessUsage{}, Unreachable: []string{}}
	at := map[string]int{}
	for _, n := range f.Nodes {
		rep := f.ReportOf(n.Id)
		if rep == nil {
			u.Unreachable = append(u.Unreachable, n.Name)
			continue
		}
		addNodeUsage(u, rep)
		key := fmt.Sprintf("%s/%s/%d", rep.Host.GetHost(), rep.Host.GetBoot(), rep.Process.GetPid())
		i, seen := at[key]
		if !seen {
			i = len(u.Processes)
			at[key] = i
			addProcessUsage(u, rep)
		}
		u.Processes[i].Nodes = append(u.Processes[i].Nodes, n.Name)
	}
	return u
}

func addNodeUsage(u *client.ResourceUsage, rep *pb.ReportReply) {
	u.LogFsyncs += rep.Process.GetLogFsyncs()
	u.LogWritten += rep.Process.GetLogWritten()
	for _, d := range rep.Disks {
		u.DiskFsyncs += d.Fsyncs
		u.DiskWritten += d.Written
		u.DiskRead += d.Read
		u.JournalAppends += d.JournalAppends
		u.JournalFsyncs += d.JournalFsyncs
		u.JournalWritten += d.JournalWritten
	}
}

func addProcessUsage(u *client.ResourceUsage, rep *pb.ReportReply) {
	p := client.ProcessUsage{
		Host: rep.Host.GetHost(), PID: rep.Process.GetPid(),
		CPUSeconds: float64(rep.Process.GetCpuUs()) / 1e6, RSS: rep.Process.GetRss(),
	}
	u.CPUSeconds += p.CPUSeconds
	u.RSS += p.RSS
	u.Calls += rep.Process.GetCalls()
	u.Processes = append(u.Processes, p)
}
