package fsm

import (
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// audit counts everything anew from the rows that say it first, and compares all
// that is derived: links, sizes, parents, totals, blobs, and what sessions hold.
func (e *env) audit() {
	require.NoError(e.t, e.s.Audit())
	e.inspect(func(v view) error {
		a := &audit{
			t: e.t, v: v, inodes: map[machine.Ino]*machine.InodeRec{}, links: map[machine.Ino]map[machine.Ino]uint32{}, dirs: map[machine.Ino]uint32{},
			entries: map[machine.Ino]uint64{}, users: map[uint32]machine.Usage{}, blobs: map[blobAddress]*blobRec{},
		}
		a.read()
		a.ranges()
		a.names()
		a.data()
		a.blobIndex()
		a.totals()
		a.sessions()
		return nil
	})
}

type audit struct {
	t       require.TestingT
	v       view
	inodes  map[machine.Ino]*machine.InodeRec
	links   map[machine.Ino]map[machine.Ino]uint32 // names of an inode, by directory
	dirs    map[machine.Ino]uint32                 // directories in a directory
	entries map[machine.Ino]uint64
	users   map[uint32]machine.Usage
	blobs   map[blobAddress]*blobRec
}

type blobAddress struct {
	home machine.Ino
	id   store.BlobID
}

func (a *audit) each(col store.Col, f func(n machine.Ino, suffix, value []byte)) {
	it, err := a.v.rd.Iter(col, nil, nil)
	require.NoError(a.t, err)
	for it.Next() {
		f(machine.InoOf(it.Key()), it.Suffix(), it.Value())
	}
	require.NoError(a.t, it.Close())
}

func (a *audit) decode(value []byte, rec machine.Wirer) {
	require.NoError(a.t, machine.DecodeRow(value, rec, "row"))
}

func (a *audit) read() {
	a.each(machine.ColInode, func(n machine.Ino, _, value []byte) {
		r := &machine.InodeRec{}
		a.decode(value, r)
		r.Ino = n
		a.inodes[n] = r
		if !r.Counted() {
			require.Zero(a.t, r.Links, "%v has a name and is not counted", n)
			return
		}
		u := a.users[r.UID]
		a.users[r.UID] = machine.Usage{Bytes: u.Bytes + r.Mapped, Inodes: u.Inodes + 1}
	})
}

func (a *audit) names() {
	orders := uint64(0)
	a.each(machine.ColOrder, func(dir machine.Ino, suffix, value []byte) {
		var o machine.OrderRec
		a.decode(value, &o)
		e, err := a.v.entry(dir, o.Name)
		require.NoError(a.t, err)
		require.Equal(a.t, &machine.EntryRec{Ino: o.Ino, Typ: o.Typ, Cookie: suffix64(suffix, 0)}, e)
		orders++
	})
	all := uint64(0)
	a.each(machine.ColEntry, func(dir machine.Ino, _, value []byte) {
		var e machine.EntryRec
		a.decode(value, &e)
		x := a.inodes[e.Ino]
		require.NotNil(a.t, x, "%v has an entry and no row", e.Ino)
		require.Equal(a.t, x.Type, e.Typ)
		require.Less(a.t, e.Cookie, a.inodes[dir].Cookie)
		if a.links[e.Ino] == nil {
			a.links[e.Ino] = map[machine.Ino]uint32{}
		}
		a.links[e.Ino][dir]++
		a.entries[dir]++
		if e.Typ == machine.TypeDir {
			a.dirs[dir]++
		}
		all++
	})
	require.Equal(a.t, all, orders)
	for n, x := range a.inodes {
		a.inode(n, x)
	}
	a.each(machine.ColParent, func(n machine.Ino, suffix, value []byte) {
		var r machine.CountRec
		a.decode(value, &r)
		require.Greater(a.t, a.inodes[n].Links, uint32(1), "%v with one name has parent rows", n)
		require.Equal(a.t, a.links[n][machine.InoOf(suffix)], r.Names)
		delete(a.links[n], machine.InoOf(suffix))
	})
	for n, left := range a.links {
		if a.inodes[n].Links > 1 && a.inodes[n].Type != machine.TypeDir {
			require.Empty(a.t, left, "names of %v without a parent row", n)
		}
	}
}

func (a *audit) inode(n machine.Ino, x *machine.InodeRec) {
	names := uint32(0)
	for _, k := range a.links[n] {
		names += k
	}
	if n == machine.Root {
		names = 1
	}
	if x.Type == machine.TypeDir {
		require.Equal(a.t, a.entries[n], x.Size, "size of %v", n)
		require.LessOrEqual(a.t, names, uint32(1))
		if names == 1 {
			names = 2 + a.dirs[n]
		}
	}
	require.Equal(a.t, names, x.Links, "links of %v", n)
	if n == machine.Root || names == 0 {
		require.Equal(a.t, machine.Root, x.Parent)
	} else {
		require.NotZero(a.t, a.links[n][x.Parent], "%v is not in its parent %v", n, x.Parent)
	}
	waits := false
	for _, col := range []store.Col{machine.ColOrphan, machine.ColTrash} {
		a.each(col, func(_ machine.Ino, suffix, _ []byte) {
			waits = waits || machine.InoOf(suffix[8:]) == n && !isLinkRow(suffix)
		})
	}
	require.Equal(a.t, names == 0, waits || x.Flags&machine.FlagOpen != 0, "%v without a name waits for its end", n)
}

// data counts extents, and what they name.
func (a *audit) data() {
	mapped := map[machine.Ino]uint64{}
	inline := map[string]uint32{}
	a.each(machine.ColChunk, func(n machine.Ino, suffix, value []byte) {
		r := a.chunk(n, value)
		require.LessOrEqual(a.t, r.version, a.inodes[n].Version)
		for _, s := range r.inline {
			inline[string(n.Key())+string(machine.Be32(suffix32(suffix), s.number))] = s.size + s.extra
		}
		for _, e := range r.extents {
			mapped[n] += uint64(e.len)
			require.LessOrEqual(a.t, uint64(suffix32(suffix))*machine.ChunkSize+uint64(e.end()), a.inodes[n].Size)
		}
	})
	a.snapshots()
	a.each(machine.ColInline, func(n machine.Ino, suffix, value []byte) {
		var r machine.ValueRec
		a.decode(value, &r)
		at := string(n.Key()) + string(suffix)
		require.Equal(a.t, int(inline[at]), len(r.Value), "an inline row that nothing names")
		delete(inline, at)
	})
	require.Empty(a.t, inline)
	a.each(machine.ColBlob, func(n machine.Ino, suffix, value []byte) {
		var r blobRec
		a.decode(value, &r)
		at := blobAddress{n, store.BlobID(suffix)}
		require.Equal(a.t, a.blobs[at], &r)
		delete(a.blobs, at)
	})
	require.Empty(a.t, a.blobs, "blobs without a row")
	for n, x := range a.inodes {
		require.Equal(a.t, mapped[n], x.Mapped, "mapped bytes of %v", n)
	}
}

// chunk counts what a chunk row names.
func (a *audit) chunk(n machine.Ino, value []byte) *chunkRec {
	r := &chunkRec{}
	a.decode(value, r)
	require.NotEmpty(a.t, r.extents)
	for _, e := range r.extents {
		if e.src.inline() {
			continue
		}
		at := blobAddress{e.src.home, e.src.ref.Blob}
		if at.home == 0 {
			at.home = n
		}
		if a.blobs[at] == nil {
			a.blobs[at] = &blobRec{len: e.src.ref.Len, crc: e.src.ref.CRC}
		}
		a.blobs[at].names++
		a.blobs[at].bytes += uint64(e.len)
	}
	return r
}

// snapshots checks that each old version is found by its snapshot, which is there and needs
// it.
func (a *audit) snapshots() {
	there := map[machine.SnapshotID]bool{}
	require.NoError(a.t, a.v.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		there[r.id] = true
		return false, nil
	}))
	kept := map[string]bool{}
	a.each(machine.ColKept, func(_ machine.Ino, suffix, _ []byte) { kept[string(suffix)] = true })
	a.each(machine.ColOld, func(n machine.Ino, suffix, value []byte) {
		col, name, id := store.Col(suffix[0]), suffix[1:len(suffix)-8], machine.SnapshotID(suffix64(suffix[len(suffix)-8:], 0))
		require.True(a.t, there[id], "a version for snapshot %d, which is gone", id)
		require.Less(a.t, bornOf(value), id)
		key := string(keptSuffix(id, n, col, name))
		require.True(a.t, kept[key], "a version that its snapshot does not know")
		delete(kept, key)
		if col == machine.ColChunk {
			a.chunk(n, value)
		}
	})
	for key := range kept { // in a filesystem that was followed
		suffix := []byte(key)
		id, n, col := machine.SnapshotID(suffix64(suffix, 0)), machine.InoOf(suffix[8:]), store.Col(suffix[16])
		require.True(a.t, there[id])
		_, ok, err := a.v.as(id).rd.Get(col, n.Key(), suffix[17:])
		require.NoError(a.t, err)
		require.False(a.t, ok, "a row of %v in column %#x that snapshot %d has and does not keep", n, col, id)
	}
}

func (a *audit) totals() {
	below := map[machine.Ino]machine.Usage{}
	for n, x := range a.inodes {
		for at := x; n != machine.Root && x.Counted(); at = a.inodes[at.Parent] {
			u := below[at.Parent]
			below[at.Parent] = machine.Usage{Bytes: u.Bytes + x.Mapped, Inodes: u.Inodes + 1}
			if at.Parent == machine.Root {
				break
			}
		}
	}
	for n, x := range a.inodes {
		require.Equal(a.t, below[n], x.Below, "below %v", n)
	}
	a.each(machine.ColUser, func(_ machine.Ino, suffix, value []byte) {
		var r userRec
		a.decode(value, &r)
		require.Equal(a.t, a.users[suffix32(suffix)], r.used, "user %d", suffix32(suffix))
		delete(a.users, suffix32(suffix))
	})
	for uid, u := range a.users {
		require.Zero(a.t, u, "user %d", uid)
	}
}

// sessions checks that what is held is found by session.
func (a *audit) sessions() {
	held := map[string]bool{}
	a.each(machine.ColHeld, func(_ machine.Ino, suffix, _ []byte) {
		if k := heldKind(suffix[8]); k != heldRecall && k != heldGrant {
			held[string(suffix)] = true
		}
	})
	has := func(s machine.SessionID, k heldKind, n machine.Ino) {
		key := string(heldSuffix(s, k, n))
		require.Contains(a.t, held, key, "session %d, kind %d, %v", s, k, n)
	}
	a.each(machine.ColOpen, func(n machine.Ino, suffix, _ []byte) { has(machine.SessionID(suffix64(suffix, 0)), heldOpen, n) })
	a.each(machine.ColLock, func(n machine.Ino, _, value []byte) {
		var r lockRec
		a.decode(value, &r)
		for _, l := range r.held {
			has(l.Session, heldLock, n)
		}
		for _, l := range r.waiting {
			has(l.Session, heldWait, n)
		}
	})
	leases := map[machine.Ino]bool{}
	a.each(machine.ColLease, func(n machine.Ino, _, value []byte) {
		var r leaseRec
		a.decode(value, &r)
		leases[n] = true
		for _, l := range r.leases {
			has(l.session, heldLease, n)
		}
	})
	for n, x := range a.inodes {
		require.Equal(a.t, leases[n], x.Flags&machine.FlagLease != 0, "%v says whether there are leases", n)
	}
	live := uint64(0)
	a.each(machine.ColSession, func(_ machine.Ino, _, value []byte) {
		var r sessionRec
		a.decode(value, &r)
		if !r.over {
			live++
		}
	})
	f, err := load[fsRec](a.v, machine.ColFS, machine.Root, nil, "filesystem row")
	require.NoError(a.t, err)
	require.Equal(a.t, live, f.sessions)
}
