package control

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

func TestVolumeLife(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "db", 10)
	require.Equal(t, machine.Spec{Size: 10, IOPS: 3000, Throughput: 125}, v.Spec)
	require.Equal(t, alice, v.User)
	for _, name := range []string{"db", v.ID.String()} {
		got, err := e.Resolve(ctx, alice, name)
		require.NoError(t, err)
		require.Equal(t, v, got)
		_, err = e.Resolve(ctx, bob, name)
		requireFails(t, err, store.KindNotFound, machine.ReasonVolume)
	}

	a, err := e.Attach(ctx, alice, v.ID, &machine.Attach{Host: "i-1", Device: "/dev/sdf"})
	require.NoError(t, err)
	require.Equal(t, "i-1", a.Attachments[0].Host)
	requireFails(t, e.Delete(ctx, alice, v.ID, 0, false), store.KindConflict, machine.ReasonInUse)
	require.Zero(t, e.host.Released.Load(), "a refused deletion closes nothing")
	_, err = e.Detach(ctx, alice, v.ID, "i-2", true)
	requireFails(t, err, store.KindNotFound, machine.ReasonAttachment)
	require.Zero(t, e.host.Released.Load())
	e.host.Down.Store(true)
	_, err = e.Detach(ctx, alice, v.ID, "i-1", false)
	requireFails(t, err, store.KindUnavailable, "")
	was, err := e.Detach(ctx, alice, v.ID, "i-1", true)
	require.NoError(t, err, "by force")
	require.Equal(t, "/dev/sdf", was.Device)
	fenced, err := e.Volume(ctx, alice, v.ID)
	require.NoError(t, err)
	require.Equal(t, v.Epoch+1, fenced.Epoch)
	e.host.Down.Store(false)

	client, err := e.host.Exports().Attach(ctx, nbd.Peer{Remote: "10.0.0.5:40000"}, "db")
	require.NoError(t, err)
	defer client.Detach()
	released := e.host.Released.Load()
	err = e.Delete(ctx, alice, v.ID, 0, false)
	requireFails(t, err, store.KindConflict, machine.ReasonInUse)
	require.ErrorContains(t, err, "10.0.0.5:40000")
	require.Equal(t, released, e.host.Released.Load())
	require.NoError(t, e.Delete(ctx, alice, v.ID, 0, true))
	_, err = e.Resolve(ctx, alice, "db")
	requireFails(t, err, store.KindNotFound, machine.ReasonVolume)
	require.NotEqual(t, v.ID, e.volume(bob, "db", 1).ID, "the name is free")
}

// TestReservationsAreHeeded has the process that serves the volume out of reach when a host
// is preempted: that is not done until it is repeated, though the rows say so.
func TestReservationsAreHeeded(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "shared", 1)
	step := func(x machine.Reserve) error {
		_, err := e.Reserve(ctx, alice, v.ID, &x)
		return err
	}
	require.NoError(t, step(machine.Reserve{Host: "one", Key: 1}))
	require.NoError(t, step(machine.Reserve{Host: "two", Key: 2}))
	kind := machine.ReservedWriteRegistrants
	require.NoError(t, step(machine.Reserve{Step: machine.ReserveAcquire, Host: "one", Key: 1, Type: kind}))
	client, err := e.host.Exports().Attach(ctx, nbd.Peer{}, "shared:one")
	require.NoError(t, err)
	defer client.Detach()
	require.NoError(t, client.Flush(ctx))

	preempt := machine.Reserve{Step: machine.ReservePreempt, Host: "two", Key: 2, Other: 1, Type: kind}
	e.host.Down.Store(true)
	requireFails(t, step(preempt), store.KindTimeout, "")
	e.host.Down.Store(false)
	requireFails(t, step(preempt), store.KindConflict, machine.ReasonReservation)
	require.True(t, store.Is(client.Flush(ctx), store.KindDenied))
	_, err = e.Reserve(ctx, bob, v.ID, &preempt)
	requireFails(t, err, store.KindNotFound, machine.ReasonVolume)
}

// TestDetachedHostIsCutOff has hosts share a volume. One that is detached, by force or not,
// loses its connections alone; while that cannot be made sure, it is not done.
func TestDetachedHostIsCutOff(t *testing.T) {
	e := newEnv(t)
	spec := machine.Spec{Size: 4, Type: machine.TypeIO2, IOPS: 100, MultiAttach: true}
	v, err := e.Create(ctx, alice, &CreateVolume{Name: "shared", Attributes: machine.Attributes{Spec: spec}})
	require.NoError(t, err)
	cut := map[string]bool{}
	connect := func(host string) (nbd.Export, error) {
		return e.host.Exports().Attach(ctx, nbd.Peer{Disconnect: func() { cut[host] = true }}, "shared:"+host)
	}
	clients := map[string]nbd.Export{}
	for _, host := range []string{"i-1", "i-2", "i-3"} {
		_, err := e.Attach(ctx, alice, v.ID, &machine.Attach{Host: host})
		require.NoError(t, err)
		clients[host], err = connect(host)
		require.NoError(t, err)
		defer clients[host].Detach()
		require.NoError(t, clients[host].Flush(ctx))
	}
	for host, force := range map[string]bool{"i-1": false, "i-2": true} {
		e.host.Down.Store(true)
		_, err := e.Detach(ctx, alice, v.ID, host, force)
		requireFails(t, err, store.KindTimeout, "")
		e.host.Down.Store(false)
		_, err = e.Detach(ctx, alice, v.ID, host, force)
		requireFails(t, err, store.KindNotFound, machine.ReasonAttachment)
		require.True(t, cut[host])
		require.True(t, store.Is(clients[host].Flush(ctx), store.KindDenied))
		_, err = connect(host)
		requireFails(t, err, store.KindDenied, machine.ReasonAttachment)
		require.NoError(t, clients["i-3"].Flush(ctx))
	}
	require.False(t, cut["i-3"])
	require.Zero(t, e.host.Released.Load())

	e.host.Down.Store(true)
	_, err = e.Attach(ctx, alice, v.ID, &machine.Attach{Host: "i-1"})
	requireFails(t, err, store.KindTimeout, "")
	e.host.Down.Store(false)
	_, err = e.Attach(ctx, alice, v.ID, &machine.Attach{Host: "i-1"})
	requireFails(t, err, store.KindExists, machine.ReasonAttached)
	back, err := connect("i-1")
	require.NoError(t, err)
	defer back.Detach()
	require.NoError(t, back.Flush(ctx))

	for _, host := range []string{"i-1", "i-3"} {
		_, err = e.Detach(ctx, alice, v.ID, host, false)
		require.NoError(t, err)
		_, err = connect(host)
		requireFails(t, err, store.KindDenied, machine.ReasonAttachment)
	}
}

// TestRefusedCreation leaves neither volumes nor names nor families.
func TestRefusedCreation(t *testing.T) {
	e := newEnv(t)
	e.volume(alice, "taken", 1)
	before, err := e.mem.ListNames(ctx, store.NameVolume, "", "", 10)
	require.NoError(t, err)
	gib := machine.Spec{Size: 1}
	for what, c := range map[string]struct {
		x    CreateVolume
		kind store.ErrKind
	}{
		"name taken":   {CreateVolume{Name: "taken", Attributes: machine.Attributes{Spec: gib}}, store.KindExists},
		"bad name":     {CreateVolume{Name: "a/b", Attributes: machine.Attributes{Spec: gib}}, store.KindInvalid},
		"taken, token": {CreateVolume{Name: "taken", Token: "t", Attributes: machine.Attributes{Spec: gib}}, store.KindExists},
		"no size":      {CreateVolume{Name: "n"}, store.KindInvalid},
		"tags":         {CreateVolume{Name: "n", Attributes: machine.Attributes{Spec: gib, Tags: []machine.Tag{{}}}}, store.KindInvalid},
		"no such key":  {CreateVolume{Name: "n", Encrypt: Encrypt{On: true, Key: "k"}, Attributes: machine.Attributes{Spec: gib}}, store.KindNotFound},
		"only a key":   {CreateVolume{Name: "n", Encrypt: Encrypt{Key: "k"}, Attributes: machine.Attributes{Spec: gib}}, store.KindInvalid},
		"no snapshot":  {CreateVolume{Name: "n", Snapshot: catalog.SnapshotID{Family: store.MakeNS(store.KindBlock, 1), Number: 9}}, store.KindNotFound},
		"no source":    {CreateVolume{Name: "n", Volume: catalog.VolumeID{Family: store.MakeNS(store.KindBlock, 99), Branch: 1}}, store.KindNotFound},
	} {
		_, err := e.Create(ctx, alice, &c.x)
		require.Equal(t, c.kind, store.KindOf(err), "%s: %v", what, err)
	}
	after, err := e.mem.ListNames(ctx, store.NameVolume, "", "", 10)
	require.NoError(t, err)
	require.Equal(t, before, after)
	require.Len(t, e.volumes(Operator, machine.VolumeActive, catalog.VolumeID{}), 1)
}

// hangingUp is a store in which a client leaves once its volume is made, and before that is named.
type hangingUp struct {
	store.Store
	hangUp context.CancelFunc
}

func (s *hangingUp) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	defer s.hangUp()
	return s.Store.Do(ctx, ns, key, cmd, placed...)
}

func TestInterruptedCreationLeavesNoVolumeWithoutItsName(t *testing.T) {
	for _, token := range []string{"", "t"} {
		e := newEnv(t)
		request, hangUp := context.WithCancel(ctx)
		st := &hangingUp{e.mem, hangUp}
		x := &CreateVolume{Name: "db", Token: token, Attributes: machine.Attributes{Spec: machine.Spec{Size: 1}}}
		_, err := New(Config{Store: st, Keys: controltest.Keys(st), Host: e.host, Logger: e.log}).Create(request, alice, x)
		if token != "" {
			require.Equal(t, store.KindCanceled, store.KindOf(err))
			require.Len(t, e.volumes(alice, machine.VolumeActive, catalog.VolumeID{}), 1)
			_, err = e.Create(ctx, alice, x)
		}
		require.NoError(t, err)
		v, err := e.Resolve(ctx, alice, "db")
		require.NoError(t, err)
		require.Equal(t, []catalog.VolumeID{v.ID}, e.volumes(alice, machine.VolumeActive, catalog.VolumeID{}))

		x.Name = "other"
		other, err := e.Create(ctx, alice, x)
		require.NoError(t, err)
		require.NotEqual(t, v.ID, other.ID)
	}
}

// TestLostNameRace takes the name between the look and the binding.
func TestLostNameRace(t *testing.T) {
	e := newEnv(t)
	other := e.volume(bob, "other", 1)
	steal := &stealing{e.mem, func() { require.NoError(t, e.catalog.Bind(ctx, "db", bob, other.ID)) }}
	s := New(Config{Store: steal, Keys: controltest.Keys(steal), Host: e.host, Logger: e.log})
	_, err := s.Create(ctx, alice, &CreateVolume{Name: "db", Attributes: machine.Attributes{Spec: machine.Spec{Size: 1}}})
	requireFails(t, err, store.KindExists, "")
	require.Empty(t, e.volumes(alice, machine.VolumeActive, catalog.VolumeID{}))
}

// TestClientThatLeaves is gone before its new volume has its name, which it gets all the same.
func TestClientThatLeaves(t *testing.T) {
	e := newEnv(t)
	client, leave := context.WithCancel(ctx)
	s := New(Config{Store: &stealing{e.mem, leave}, Keys: e.keys, Host: e.host, Logger: e.log})
	_, err := s.Create(client, alice, &CreateVolume{Name: "db", Attributes: machine.Attributes{Spec: machine.Spec{Size: 1}}})
	require.NoError(t, err)
	v, err := e.Resolve(ctx, alice, "db")
	require.NoError(t, err)
	require.Equal(t, []catalog.VolumeID{v.ID}, e.volumes(alice, machine.VolumeActive, catalog.VolumeID{}))
}

func TestTokens(t *testing.T) {
	e := newEnv(t)
	create := func(who, token string, gib uint32) (*Volume, error) {
		return e.Create(ctx, who, &CreateVolume{Token: token, Attributes: machine.Attributes{Spec: machine.Spec{Size: gib}}})
	}
	first, err := create(alice, "t", 1)
	require.NoError(t, err)
	again, err := create(alice, "t", 1)
	require.NoError(t, err)
	require.Equal(t, first.ID, again.ID)
	_, err = create(alice, "t", 2)
	requireFails(t, err, store.KindConflict, machine.ReasonToken)
	others, err := create(bob, "t", 2)
	require.NoError(t, err)
	require.NotEqual(t, first.ID.Family, others.ID.Family)

	s1, err := e.TakeSnapshot(ctx, alice, first.ID, "s", machine.SnapshotAttributes{})
	require.NoError(t, err)
	s2, err := e.TakeSnapshot(ctx, alice, first.ID, "s", machine.SnapshotAttributes{})
	require.NoError(t, err)
	require.Equal(t, s1.ID, s2.ID)
	require.Len(t, e.volumes(Operator, machine.VolumeActive, catalog.VolumeID{}), 2)
}

func TestModify(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "", 10)
	m, err := e.Modify(ctx, alice, v.ID, &machine.Modify{Size: 20, IOPS: 4000})
	require.NoError(t, err)
	require.Equal(t, machine.ModificationCompleted, m.State)

	e.host.Down.Store(true)
	m, err = e.Modify(ctx, alice, v.ID, &machine.Modify{Size: 30})
	require.NoError(t, err)
	require.Equal(t, machine.ModificationModifying, m.State, "the host hears of it later")
	_, err = e.Modify(ctx, alice, v.ID, &machine.Modify{Size: 40})
	requireFails(t, err, store.KindConflict, machine.ReasonModifying)

	e.host.Down.Store(false)
	require.NoError(t, e.Tidy(ctx))
	v, err = e.Volume(ctx, alice, v.ID)
	require.NoError(t, err)
	require.Equal(t, machine.ModificationCompleted, v.Modification.State)
	require.EqualValues(t, 30, v.Size)
	_, err = e.Modify(ctx, alice, v.ID, &machine.Modify{Size: 5})
	requireFails(t, err, store.KindInvalid, machine.ReasonSize)
	_, err = e.Modify(ctx, bob, v.ID, &machine.Modify{Size: 50})
	requireFails(t, err, store.KindNotFound, machine.ReasonVolume)
}

// TestListing pages through volumes in and beside shared families.
func TestListing(t *testing.T) {
	e := newEnv(t)
	var want []catalog.VolumeID
	for i := range 40 {
		v := e.volume(alice, "", 1)
		want = append(want, v.ID)
		if i%10 == 0 {
			c, err := e.Create(ctx, alice, &CreateVolume{Volume: v.ID})
			require.NoError(t, err)
			want = append(want, c.ID)
		}
		e.volume(bob, "", 1)
	}
	require.Equal(t, want, e.volumes(alice, machine.VolumeActive, catalog.VolumeID{}))
	require.Len(t, e.volumes(Operator, machine.VolumeActive, catalog.VolumeID{}), 84)
	for i := range want {
		require.Equal(t, want[i+1:], append([]catalog.VolumeID{}, e.volumes(alice, machine.VolumeActive, want[i])...))
	}
	e.Volumes(ctx, alice, machine.VolumeActive, catalog.VolumeID{})(func(*Volume, error) bool { return false })
}
