package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/recent"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/server/console"
	"github.com/cairn-storage/cairn/store/memstore"
)

// simulatedThousand is the real console in this process. Its admin API computes the status as the
// real one does, from reports that no node had to send.
var simulatedThousand = setup{"A console of 1,000 simulated nodes", func(ctx context.Context, s *system) error {
	facts, err := simulateReports(1000, 4)
	if err != nil {
		return err
	}
	users := iam.New(memstore.New(), [32]byte{})
	access := consoleAccess{key: "simulated", secret: "the secret of a simulated cluster"}
	if err := users.EnsureRoot(ctx, access.key, access.secret); err != nil {
		return err
	}
	api := http.NewServeMux()
	var last recent.Value[any]
	s.onStop(last.Stop)
	api.HandleFunc("/v1/status/recent", func(w http.ResponseWriter, r *http.Request) {
		status, _ := last.Get(r.Context(), func(context.Context) (any, error) {
			began := time.Now()
			defer func() { log.Printf("computed the status in %.1f s", time.Since(began).Seconds()) }()
			facts.Now = began
			return health.Compute(facts), nil
		})
		_ = json.NewEncoder(w).Encode(status)
	})
	api.HandleFunc("/v1/history", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(simulateHistory()) })
	c := console.New(console.Config{IAM: users, Logger: slog.Default()})
	c.UseAdminAPI(api)
	server := httptest.NewServer(c)
	s.onStop(server.Close)
	access.url = server.URL
	s.console = access
	return nil
}}

// simulateReports places data on nodes in three zones, with a Raft group of six voters for every two nodes.
func simulateReports(nodes, disksEach uint32) (*health.Facts, error) {
	const size = 16 << 40
	f := &health.Facts{
		Now: time.Now(), Asked: 1, Cluster: &pb.ClusterRow{Formed: true},
		Liveness: map[placement.NodeID]health.NodeLive{}, Beats: map[placement.DiskID]*pb.DiskBeat{}, Reports: map[placement.NodeID]*health.Report{},
	}
	for id := uint32(1); id <= nodes; id++ {
		zone, report := string(rune('a'+id%3)), &pb.ReportReply{}
		f.Nodes = append(f.Nodes, &pb.NodeRow{Id: id, Name: fmt.Sprint(zone, id), Zone: zone})
		f.Liveness[placement.NodeID(id)], f.Reports[placement.NodeID(id)] = health.NodeLive{}, &health.Report{ReportReply: report}
		for range disksEach {
			disk := uint32(len(f.Disks) + 1)
			f.Disks = append(f.Disks, &pb.DiskRow{Id: disk, Node: id, Bytes: size})
			f.Beats[placement.DiskID(disk)] = &pb.DiskBeat{Disk: disk, Used: size / 4, Free: size / 4 * 3, Journal: &pb.JournalBeat{}}
			report.Disks = append(report.Disks, &pb.DiskReport{Disk: disk, ShardBytes: size / 4})
		}
	}
	for id := range nodes / 2 {
		group, voters := &pb.GroupRow{Id: id}, []uint32{}
		for i := range uint32(6) {
			voters = append(voters, (id*6+i)%(nodes/3*3)+1)
			group.Members = append(group.Members, &pb.GroupMember{Node: voters[i]})
		}
		f.Groups = append(f.Groups, group)
		for i, voter := range voters {
			report := f.Reports[placement.NodeID(voter)]
			report.Replicas = append(report.Replicas, &pb.ReplicaReport{Group: id, Leads: i == 0, Voters: voters, Owed: &pb.OwedReport{}})
		}
	}
	topo, err := f.Topology()
	if err == nil {
		f.Policies, err = placement.ChoosePolicies(topo)
	}
	if err == nil {
		f.PGs, err = placement.Build(topo, f.Policies, placement.Counts(topo, f.Policies), 1)
	}
	return f, err
}

// simulateHistory has a point in each step of all three services.
func simulateHistory() client.History {
	now := time.Now().Truncate(time.Minute)
	h := client.History{From: now.Add(-time.Hour), To: now, Step: 60, Services: map[string][]client.LoadPoint{}}
	for _, service := range []string{"s3", "volumes", "files"} {
		for at := h.From; at.Before(now); at = at.Add(time.Minute) {
			load := 1 + rand.Float64()
			h.Services[service] = append(h.Services[service], client.LoadPoint{At: at, Requests: 1e7 * load, Errors: load, Bytes: 1e12 * load, P99: client.Seconds(load / 50)})
		}
	}
	return h
}
