package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"time"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/space"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

var statusCheck = check{
	"status", setup{"1,000 simulated nodes", func(context.Context, *system) error { return nil }}, timeStatus,
	[]checkResult{{What: "ms for `cairn status` of 1,000 simulated nodes", Target: 1000}},
}

// timeStatus runs `cairn status` against an admin API that computes the status from simulated reports.
func timeStatus(ctx context.Context, s *system) ([]float64, error) {
	facts, err := simulateReports(1000, 4)
	if err != nil {
		return nil, err
	}
	simulateUse(facts)
	api := http.NewServeMux()
	api.HandleFunc("GET /v1/status", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(health.Compute(facts)) // the command fails if this does
	})
	server := httptest.NewServer(api)
	defer server.Close()
	began := time.Now()
	out, err := exec.CommandContext(ctx, s.binary, "status", "--admin", server.URL).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("cairn status: %w: %.500s", err, out)
	}
	return []float64{float64(time.Since(began).Milliseconds())}, nil
}

// simulateUse adds what nodes report when all normal placement groups have data and the disks are unevenly full.
func simulateUse(f *health.Facts) {
	f.Rooms = map[placement.NodeID]*space.Report{}
	for id, report := range f.Reports {
		f.Rooms[id] = &space.Report{}
		for _, replica := range report.Replicas {
			replica.Backlog = &pb.BacklogReport{}
		}
	}
	random := rand.New(rand.NewPCG(1, 1))
	for _, d := range f.Disks {
		id := placement.DiskID(d.Id)
		f.Beats[id].Drive = uint64(id)
		room := f.Beats[id].Free - random.Uint64N(1<<40)
		report := f.Rooms[placement.NodeID(d.Node)]
		report.Disks = append(report.Disks, space.Disk{ID: id, Space: disk.Space{Room: room, Filesystem: uint64(id), FilesystemRoom: room}})
	}
	for _, pg := range f.PGs {
		if pg.Class != placement.PGNormal {
			continue
		}
		for _, d := range pg.Holders {
			report := f.ReportOf(f.Disks[d-1].Node)
			report.UsedPgs = append(report.UsedPgs, uint32(pg.ID))
		}
	}
}
