package raftgroup

import (
	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/store"
)

// Seed makes a replica of a new group that begins with rows, as if it had received them in
// a snapshot. rows puts them in the order of their keys. All voters must be given the same,
// and none may have had the group in its incarnation. It is durable when it returns; after
// a crash or an error, the host's directory is to be thrown away.
func (h *Host) Seed(id GroupID, voters []Member, at store.Time, rows func(put func(key, value []byte) error) error) error {
	const index, term = 1, 1
	conf := groupConfig{index: index}
	for _, m := range voters {
		conf.conf.Servers = append(conf.conf.Servers, raft.Server{ID: m.serverID(), Address: raft.ServerAddress(m.serverID())})
	}
	stable := openStableStore(h, id)
	in := newInstaller(&snapshotStore{h: h, id: id, stable: stable}, index, term, conf)
	defer in.abort()
	if err := stable.SetUint64([]byte(keyCurrentTerm), term); err != nil {
		return err
	}
	if err := in.header(at); err != nil {
		return err
	}
	if err := rows(in.row); err != nil {
		return err
	}
	if err := in.closeTable(); err != nil {
		return err
	}
	return in.install()
}
