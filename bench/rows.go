package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
)

// row is one comparison. Its target is the most that Cairn's CPU time may be, divided by the peer's.
type row struct {
	id, work string
	target   float64 // 0: none
	load     workload
}

// group is the rows that the same systems run. The first setup is Cairn, and the second the peer.
type group struct {
	setups   []setup
	rows     []row
	alone    bool   // both setups are Cairn, so no other build is compared
	repeated bool   // only the peer differs from another group
	after    *check // if set, it follows the rows, on the first system
}

const kib, mib = 1 << 10, 1 << 20

var groups = []group{
	{setups: []setup{cairnSix, minioSix}, rows: []row{
		{"put-8m-six", "PUT 8 MiB, 8 clients", 0.85, putObjects(8*mib, 8, 64)},
		{"get-8m-six", "GET 8 MiB, 8 clients", 1.1, getObjects(8*mib, 8, 64, 192)},
	}},
	{setups: []setup{cairnOne, minioOne}, rows: []row{
		{"put-8m-one", "PUT 8 MiB, 8 clients", 0, putObjects(8*mib, 8, 64)},
		{"get-8m-one", "GET 8 MiB, 8 clients", 0, getObjects(8*mib, 8, 64, 192)},
	}},
	{setups: []setup{cairnSix, seaweedFS}, rows: []row{
		{"put-4k", "PUT 4 KiB, 64 clients", 0.6, putObjects(4*kib, 64, 6000)},
		{"get-4k", "GET 4 KiB, 64 clients", 0.45, getObjects(4*kib, 64, 6000, 12_000)},
		{"put-64k", "PUT 64 KiB, 32 clients", 0, putObjects(64*kib, 32, 2000)},
		{"get-64k", "GET 64 KiB, 32 clients", 0.8, getObjects(64*kib, 32, 2000, 8000)},
	}},
	{setups: []setup{cairnSix, cephRBD, qemuNBD}, rows: []row{
		{"volume-write", "Volume, write 1 MiB, queue 8", 0.8, volumeLoad{Size: mib, Depth: 8, Ops: 512, Write: true}.load},
		{"volume-read", "Volume, read 1 MiB, queue 8", 1, volumeLoad{Size: mib, Depth: 8, Ops: 1024}.load},
		{"volume-randread", "Volume, random read 4 KiB, queue 32", 0.3, volumeLoad{Size: 4 * kib, Depth: 32, Ops: 20_000, Random: true}.load},
		{"volume-randwrite", "Volume, random write 4 KiB, queue 32", 0.15, volumeLoad{Size: 4 * kib, Depth: 32, Ops: 10_000, Random: true, Write: true}.load},
		{"volume-flush", "Volume, write 4 KiB and flush, queue 1", 0.4, volumeLoad{Size: 4 * kib, Depth: 1, Ops: 1000, Random: true, Write: true, Flush: true}.load},
	}},
	{setups: []setup{cairnOne, seaweedFS}, rows: []row{
		{"file-write", "File, write 512 MiB and fsync", 0.6, onMounts(writeFile)},
		{"file-read", "File, read 512 MiB on another mount", 1.2, onMounts(readFile)},
		{"file-randread", "File, random direct read 4 KiB", 0.7, onMounts(readRandomly)},
		{"file-fsync", "File, write 4 KiB and fsync", 0.2, onMounts(writeAndSync)},
		{"file-untar", "Untar four folders of Go's source", 0.5, onMounts(untarTree)},
		{"file-grep", "grep -r over them on another mount", 0.6, onMounts(grepTree)},
		{"file-rm", "rm -r of them", 1.2, onMounts(removeTree)},
	}},
	{setups: []setup{cairnDelayed, cairnSix}, alone: true, rows: []row{
		{"delay-put-8m", "PUT 8 MiB, 1 client", 0, putObjects(8*mib, 1, 16)},
		{"delay-get-8m", "GET 8 MiB, 1 client", 0, getObjects(8*mib, 1, 16, 32)},
		{"delay-put-4k", "PUT 4 KiB, 1 client", 0, putObjects(4*kib, 1, 200)},
		{"delay-get-4k", "GET 4 KiB, 1 client", 0, getObjects(4*kib, 1, 200, 400)},
		{"delay-volume-randread", "Volume, random read 4 KiB, queue 1", 0, volumeLoad{Size: 4 * kib, Depth: 1, Ops: 500, Random: true}.load},
		{"delay-volume-flush", "Volume, write 4 KiB and flush, queue 1", 0, volumeLoad{Size: 4 * kib, Depth: 1, Ops: 200, Random: true, Write: true, Flush: true}.load},
		{"delay-file-fsync", "File, write 4 KiB and fsync", 0, onMounts(writeAndSync)},
	}},
}

// encryptingGroups repeat some of the rows beside peers that encrypt.
var encryptingGroups = []group{
	{setups: []setup{cairnHTTPS, minioEncrypting}, rows: append(
		encryptingRows(map[string]float64{"put-8m-six": 0.75, "get-8m-six": 0.5}),
		// These have fewer operations, because MinIO takes long for them.
		row{"encrypting-put-4k", "PUT 4 KiB, 64 clients", 0.12, putObjects(4*kib, 64, 2000)},
		row{"encrypting-get-4k", "GET 4 KiB, 64 clients", 0.1, getObjects(4*kib, 64, 2000, 4000)},
	)},
	{setups: []setup{cairnSix, cephEncrypting}, repeated: true, rows: encryptingRows(map[string]float64{
		"volume-write": 0.6, "volume-read": 0.75, "volume-randread": 0.3, "volume-randwrite": 0.12, "volume-flush": 0.35,
	})},
}

// encryptingRows returns the rows of the given IDs with other targets, and "encrypting-" before their IDs.
func encryptingRows(targets map[string]float64) (rows []row) {
	for _, g := range groups {
		for _, r := range g.rows {
			if target, ok := targets[r.id]; ok {
				rows = append(rows, row{"encrypting-" + r.id, r.work, target, r.load})
			}
		}
	}
	return rows
}

// slower is the target against another build: a smaller difference is within the noise.
const slower = 1.1

// selected returns the group as the options want it.
func (g group) selected(o options) group {
	g.rows = slices.DeleteFunc(slices.Clone(g.rows), func(r row) bool { return !o.rows.MatchString(r.id) })
	switch {
	case (o.profile || o.base != "") && (g.alone || g.repeated):
		g.rows = nil
	case o.profile:
		g.setups = g.setups[:1]
	case o.base != "":
		g.setups = []setup{g.setups[0], g.setups[0].withBinary(o.base)}
		for i := range g.rows {
			g.rows[i].target = slower
		}
	}
	return g
}

// compareAll runs the selected rows. A group that fails does not stop the others.
func compareAll(ctx context.Context, o options, r *report) (failures error) {
	for _, g := range slices.Concat(encryptingGroups, groups, []group{nfsGroup, manyKeys(o.keys)}) {
		g = g.selected(o)
		if len(g.rows) == 0 || ctx.Err() != nil {
			continue
		}
		failures = errors.Join(failures, withSystems(ctx, o, g.setups, func(systems []*system) error {
			for _, row := range g.rows {
				result, err := compare(ctx, o, g.setups, systems, row)
				if err != nil {
					return err
				}
				r.Rows = append(r.Rows, result)
				if err := r.save(o.out); err != nil {
					return err
				}
			}
			if g.after != nil {
				return g.after.run(ctx, o, r, systems[0])
			}
			return nil
		}))
	}
	return failures
}

// compare lets the systems take turns at a row. Each round starts with the next system.
func compare(ctx context.Context, o options, setups []setup, systems []*system, row row) (rowResult, error) {
	result := rowResult{ID: row.id, Work: row.work, Target: row.target, Systems: make([]systemResult, len(systems))}
	for round := range o.rounds + 1 {
		for turn := range systems {
			i := (round + turn) % len(systems)
			profile := ""
			if o.profile && round > 0 {
				profile = fmt.Sprintf("%s/%s-%d", o.out, row.id, round)
			}
			s, err := measure(ctx, systems[i], row.load, profile)
			if err != nil {
				return result, fmt.Errorf("%s on %s: %w", row.id, setups[i].name, err)
			}
			log.Printf("%s, round %d of %d, %s: %s", row.id, round, o.rounds, setups[i].name, s)
			result.Systems[i].Name = setups[i].name
			if round > 0 {
				result.Systems[i].Rounds = append(result.Systems[i].Rounds, s)
			}
		}
	}
	return result, nil
}
