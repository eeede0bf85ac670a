package machine

import (
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// audit counts everything anew from the rows that say it first, and compares all
// that is derived: links, sizes, parents, totals, blobs, and what sessions hold.
func (e *env) audit() {
	require.NoError(e.t, e.s.Audit())
	e.inspect(func(v view) error {
		a := &audit{
			t: e.t, v: v, inodes: map[Ino]*inodeRec{}, links: map[Ino]map[Ino]uint32{}, dirs: map[Ino]uint32{},
			entries: map[Ino]uint64{}, users: map[uint32]Usage{}, blobs: map[blobAddress]*blobRec{},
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
	inodes  map[Ino]*inodeRec
	links   map[Ino]map[Ino]uint32 // names of an inode, by directory
	dirs    map[Ino]uint32         // directories in a directory
	entries map[Ino]uint64
	users   map[uint32]Usage
	blobs   map[blobAddress]*blobRec
}

type blobAddress struct {
	home Ino
	id   store.BlobID
}

func (a *audit) each(col store.Col, f func(n Ino, suffix, value []byte)) {
	it, err := a.v.rd.Iter(col, nil, nil)
	require.NoError(a.t, err)
	for it.Next() {
		f(inoOf(it.Key()), it.Suffix(), it.Value())
	}
	require.NoError(a.t, it.Close())
}

func (a *audit) decode(value []byte, rec wirer) {
	require.NoError(a.t, decodeRow(value, rec, "row"))
}

func (a *audit) read() {
	a.each(colInode, func(n Ino, _, value []byte) {
		r := &inodeRec{}
		a.decode(value, r)
		r.Ino = n
		a.inodes[n] = r
		if !r.counted() {
			require.Zero(a.t, r.Links, "%v has a name and is not counted", n)
			return
		}
		u := a.users[r.UID]
		a.users[r.UID] = Usage{u.Bytes + r.Mapped, u.Inodes + 1}
	})
}

func (a *audit) names() {
	orders := uint64(0)
	a.each(colOrder, func(dir Ino, suffix, value []byte) {
		var o orderRec
		a.decode(value, &o)
		e, err := a.v.entry(dir, o.name)
		require.NoError(a.t, err)
		require.Equal(a.t, &entryRec{o.ino, o.typ, suffix64(suffix, 0)}, e)
		orders++
	})
	all := uint64(0)
	a.each(colEntry, func(dir Ino, _, value []byte) {
		var e entryRec
		a.decode(value, &e)
		x := a.inodes[e.ino]
		require.NotNil(a.t, x, "%v has an entry and no row", e.ino)
		require.Equal(a.t, x.Type, e.typ)
		require.Less(a.t, e.cookie, a.inodes[dir].cookie)
		if a.links[e.ino] == nil {
			a.links[e.ino] = map[Ino]uint32{}
		}
		a.links[e.ino][dir]++
		a.entries[dir]++
		if e.typ == TypeDir {
			a.dirs[dir]++
		}
		all++
	})
	require.Equal(a.t, all, orders)
	for n, x := range a.inodes {
		a.inode(n, x)
	}
	a.each(colParent, func(n Ino, suffix, value []byte) {
		var r countRec
		a.decode(value, &r)
		require.Greater(a.t, a.inodes[n].Links, uint32(1), "%v with one name has parent rows", n)
		require.Equal(a.t, a.links[n][inoOf(suffix)], r.names)
		delete(a.links[n], inoOf(suffix))
	})
	for n, left := range a.links {
		if a.inodes[n].Links > 1 && a.inodes[n].Type != TypeDir {
			require.Empty(a.t, left, "names of %v without a parent row", n)
		}
	}
}

func (a *audit) inode(n Ino, x *inodeRec) {
	names := uint32(0)
	for _, k := range a.links[n] {
		names += k
	}
	if n == Root {
		names = 1
	}
	if x.Type == TypeDir {
		require.Equal(a.t, a.entries[n], x.Size, "size of %v", n)
		require.LessOrEqual(a.t, names, uint32(1))
		if names == 1 {
			names = 2 + a.dirs[n]
		}
	}
	require.Equal(a.t, names, x.Links, "links of %v", n)
	if n == Root || names == 0 {
		require.Equal(a.t, Root, x.Parent)
	} else {
		require.NotZero(a.t, a.links[n][x.Parent], "%v is not in its parent %v", n, x.Parent)
	}
	waits := false
	for _, col := range []store.Col{colOrphan, colTrash} {
		a.each(col, func(_ Ino, suffix, _ []byte) { waits = waits || inoOf(suffix[8:]) == n && !isLinkRow(suffix) })
	}
	require.Equal(a.t, names == 0, waits || x.flags&flagOpen != 0, "%v without a name waits for its end", n)
}

// data counts extents, and what they name.
func (a *audit) data() {
	mapped := map[Ino]uint64{}
	inline := map[string]uint32{}
	a.each(colChunk, func(n Ino, suffix, value []byte) {
		r := a.chunk(n, value)
		require.LessOrEqual(a.t, r.version, a.inodes[n].Version)
		for _, s := range r.inline {
			inline[string(n.Key())+string(be32(suffix32(suffix), s.number))] = s.size + s.extra
		}
		for _, e := range r.extents {
			mapped[n] += uint64(e.len)
			require.LessOrEqual(a.t, uint64(suffix32(suffix))*ChunkSize+uint64(e.end()), a.inodes[n].Size)
		}
	})
	a.snapshots()
	a.each(colInline, func(n Ino, suffix, value []byte) {
		var r valueRec
		a.decode(value, &r)
		at := string(n.Key()) + string(suffix)
		require.Equal(a.t, int(inline[at]), len(r.value), "an inline row that nothing names")
		delete(inline, at)
	})
	require.Empty(a.t, inline)
	a.each(colBlob, func(n Ino, suffix, value []byte) {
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
func (a *audit) chunk(n Ino, value []byte) *chunkRec {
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
	there := map[SnapshotID]bool{}
	require.NoError(a.t, a.v.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		there[r.id] = true
		return false, nil
	}))
	kept := map[string]bool{}
	a.each(colKept, func(_ Ino, suffix, _ []byte) { kept[string(suffix)] = true })
	a.each(colOld, func(n Ino, suffix, value []byte) {
		col, name, id := store.Col(suffix[0]), suffix[1:len(suffix)-8], SnapshotID(suffix64(suffix[len(suffix)-8:], 0))
		require.True(a.t, there[id], "a version for snapshot %d, which is gone", id)
		require.Less(a.t, bornOf(value), id)
		key := string(keptSuffix(id, n, col, name))
		require.True(a.t, kept[key], "a version that its snapshot does not know")
		delete(kept, key)
		if col == colChunk {
			a.chunk(n, value)
		}
	})
	for key := range kept { // in a filesystem that was followed
		suffix := []byte(key)
		id, n, col := SnapshotID(suffix64(suffix, 0)), inoOf(suffix[8:]), store.Col(suffix[16])
		require.True(a.t, there[id])
		_, ok, err := a.v.as(id).rd.Get(col, n.Key(), suffix[17:])
		require.NoError(a.t, err)
		require.False(a.t, ok, "a row of %v in column %#x that snapshot %d has and does not keep", n, col, id)
	}
}

func (a *audit) totals() {
	below := map[Ino]Usage{}
	for n, x := range a.inodes {
		for at := x; n != Root && x.counted(); at = a.inodes[at.Parent] {
			u := below[at.Parent]
			below[at.Parent] = Usage{u.Bytes + x.Mapped, u.Inodes + 1}
			if at.Parent == Root {
				break
			}
		}
	}
	for n, x := range a.inodes {
		require.Equal(a.t, below[n], x.below, "below %v", n)
	}
	a.each(colUser, func(_ Ino, suffix, value []byte) {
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
	a.each(colHeld, func(_ Ino, suffix, _ []byte) {
		if k := heldKind(suffix[8]); k != heldRecall && k != heldGrant {
			held[string(suffix)] = true
		}
	})
	has := func(s SessionID, k heldKind, n Ino) {
		key := string(heldSuffix(s, k, n))
		require.Contains(a.t, held, key, "session %d, kind %d, %v", s, k, n)
	}
	a.each(colOpen, func(n Ino, suffix, _ []byte) { has(SessionID(suffix64(suffix, 0)), heldOpen, n) })
	a.each(colLock, func(n Ino, _, value []byte) {
		var r lockRec
		a.decode(value, &r)
		for _, l := range r.held {
			has(l.Session, heldLock, n)
		}
		for _, l := range r.waiting {
			has(l.Session, heldWait, n)
		}
	})
	leases := map[Ino]bool{}
	a.each(colLease, func(n Ino, _, value []byte) {
		var r leaseRec
		a.decode(value, &r)
		leases[n] = true
		for _, l := range r.leases {
			has(l.session, heldLease, n)
		}
	})
	for n, x := range a.inodes {
		require.Equal(a.t, leases[n], x.flags&flagLease != 0, "%v says whether there are leases", n)
	}
	live := uint64(0)
	a.each(colSession, func(_ Ino, _, value []byte) {
		var r sessionRec
		a.decode(value, &r)
		if !r.over {
			live++
		}
	})
	f, err := load[fsRec](a.v, colFS, Root, nil, "filesystem row")
	require.NoError(a.t, err)
	require.Equal(a.t, live, f.sessions)
}
