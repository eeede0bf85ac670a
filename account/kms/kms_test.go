package kms

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var clusterKey = [32]byte{1}

var disk = Use{Context: Context{"service": "ebs", "family": "12"}}

func newService(t *testing.T) (*Service, *memstore.Store, string) {
	st := memstore.New()
	s := New(st, clusterKey)
	k, err := s.Create(t.Context(), Spec{Alias: "backups"})
	require.NoError(t, err)
	return s, st, k.ID
}

func requireFails(t *testing.T, err error, kind store.ErrKind, reason string) {
	t.Helper()
	require.Truef(t, store.Is(err, kind), "%v", err)
	require.Equal(t, reason, store.ReasonOf(err))
}

func TestWhatIsSealedOpensForItsContextOnly(t *testing.T) {
	ctx := t.Context()
	s, st, id := newService(t)
	plain := newSecret()
	wrapped, err := s.Encrypt(ctx, id, plain[:], disk)
	require.NoError(t, err)
	require.NotContains(t, string(wrapped), string(plain[:]))

	got, err := New(st, clusterKey).Decrypt(ctx, wrapped, disk)
	require.NoError(t, err)
	require.Equal(t, plain[:], got)

	for name, c := range map[string]Context{
		"none": nil, "less": {"service": "ebs"}, "another value": {"service": "ebs", "family": "13"},
		"cut elsewhere": {"service": "ebs", "family1": "2"}, "in one": {"service": "ebsfamily12"},
	} {
		_, err := s.Decrypt(ctx, wrapped, Use{Context: c})
		requireFails(t, err, store.KindCorrupt, ReasonSealed)
		require.NotContains(t, err.Error(), string(plain[:]), name)
	}
	for i := 1; i < len(wrapped); i++ { // the first byte is the format
		bad := bytes.Clone(wrapped)
		bad[i] ^= 1
		_, err := s.Decrypt(ctx, bad, disk)
		require.Error(t, err, "byte %d", i)
		_, err = s.Decrypt(ctx, wrapped[:i], disk)
		require.Error(t, err, "%d bytes", i)
	}
	_, err = s.Decrypt(ctx, append([]byte{9}, wrapped[1:]...), disk)
	requireFails(t, err, store.KindUnknownFormat, "")
	_, err = s.Encrypt(ctx, id, make([]byte, MaxMessage+1), disk)
	requireFails(t, err, store.KindTooLarge, "")
}

// TestMaterialIsBound gives an entry to another id: a registry that somebody wrote to
// must not lend one key's material to another.
func TestMaterialIsBound(t *testing.T) {
	ctx := t.Context()
	s, st, id := newService(t)
	row, err := st.ReadName(ctx, store.NameKey, id)
	require.NoError(t, err)
	row.Name = uuid.New().String()
	_, err = st.CreateName(ctx, row)
	require.NoError(t, err)
	_, err = s.Encrypt(ctx, row.Name, []byte("x"), Use{})
	requireFails(t, err, store.KindCorrupt, "")
	_, err = New(st, [32]byte{2}).Encrypt(ctx, id, []byte("x"), Use{})
	requireFails(t, err, store.KindCorrupt, "")
}

func TestRotationKeepsWhatWasSealed(t *testing.T) {
	ctx := t.Context()
	s, _, id := newService(t)
	old, err := s.Encrypt(ctx, id, []byte("old"), disk)
	require.NoError(t, err)
	var tasks sync.WaitGroup
	for range 5 { // each of them counts
		tasks.Go(func() {
			_, err := s.Rotate(ctx, id)
			require.NoError(t, err)
		})
	}
	tasks.Wait()
	keys, err := s.Keys(ctx, "")
	require.NoError(t, err)
	require.Len(t, keys, 1)
	require.Equal(t, 5, len(keys[0].Rotations))

	young, err := s.Encrypt(ctx, id, []byte("young"), disk)
	require.NoError(t, err)
	for sealed, want := range map[string]string{string(old): "old", string(young): "young"} {
		got, err := s.Decrypt(ctx, []byte(sealed), disk)
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
	require.NotEqual(t, old[:sealedHead], young[:sealedHead], "the newest version seals")
}

func TestStates(t *testing.T) {
	ctx := t.Context()
	s, st, id := newService(t)
	now := time.Now().Add(1000 * time.Hour) // another than this process's
	st.SetClock(func() time.Time { return now })
	sealed, err := s.Encrypt(ctx, id, []byte("x"), Use{})
	require.NoError(t, err)
	useless := func() {
		t.Helper()
		_, err = s.Encrypt(ctx, id, []byte("x"), Use{})
		requireFails(t, err, store.KindDenied, ReasonKeyState)
		_, err = s.Decrypt(ctx, sealed, Use{})
		requireFails(t, err, store.KindDenied, ReasonKeyState)
		_, err = s.Rotate(ctx, id)
		requireFails(t, err, store.KindDenied, ReasonKeyState)
	}
	_, err = s.Disable(ctx, id)
	require.NoError(t, err)
	useless()
	_, err = s.Enable(ctx, id)
	require.NoError(t, err)
	_, err = s.Decrypt(ctx, sealed, Use{})
	require.NoError(t, err)

	_, err = s.Delete(ctx, id, MinWindow-1)
	requireFails(t, err, store.KindInvalid, "")
	k, err := s.Delete(ctx, id, MinWindow)
	require.NoError(t, err)
	require.Equal(t, store.TimeOf(now.Add(MinWindow)), k.Deletion)
	useless()
	require.NoError(t, s.Tidy(ctx))
	_, err = s.CancelDeletion(ctx, id)
	require.NoError(t, err, "its time had not come")
	useless()
	_, err = s.Enable(ctx, id)
	require.NoError(t, err)
	_, err = s.Decrypt(ctx, sealed, Use{})
	require.NoError(t, err)

	_, err = s.Delete(ctx, id, MinWindow)
	require.NoError(t, err)
	now = now.Add(MinWindow + time.Second)
	_, err = s.CancelDeletion(ctx, id)
	requireFails(t, err, store.KindNotFound, ReasonKey)
	_, err = s.Delete(ctx, id, MinWindow)
	requireFails(t, err, store.KindDenied, ReasonKeyState)
	for range 2 {
		require.NoError(t, s.Tidy(ctx))
	}
	_, err = s.Decrypt(ctx, sealed, Use{})
	requireFails(t, err, store.KindNotFound, ReasonKey)
	_, err = s.Enable(ctx, id)
	requireFails(t, err, store.KindNotFound, ReasonKey)
	again, err := s.Create(ctx, Spec{Alias: "backups"})
	require.NoError(t, err, "the alias is free")
	require.NotEqual(t, id, again.ID)
}

func TestNames(t *testing.T) {
	ctx := t.Context()
	s, _, id := newService(t)
	for _, name := range []string{
		id, "backups", "alias/backups", "arn:aws:kms:eu-1:000000000000:key/" + id, "arn:aws:kms:eu-1:000000000000:alias/backups",
	} {
		got, err := s.Resolve(ctx, "", name)
		require.NoError(t, err, name)
		require.Equal(t, id, got)
	}
	for _, name := range []string{"", "no", "alias/", "alias/aws/s4", uuid.New().String(), "a b", "arn:"} {
		_, err := s.Resolve(ctx, "", name)
		requireFails(t, err, store.KindNotFound, ReasonKey)
	}
	_, err := s.Create(ctx, Spec{Alias: "alias/backups"})
	requireFails(t, err, store.KindExists, "")
	for _, name := range []string{"aws/ebs", "alias/", "a b", "ä"} {
		_, err = s.Create(ctx, Spec{Alias: name})
		requireFails(t, err, store.KindInvalid, ReasonAlias)
	}
}

// TestFirstUse has many ask for the default key at once.
func TestFirstUse(t *testing.T) {
	ctx := t.Context()
	st := memstore.New()
	var tasks sync.WaitGroup
	ids := make([]string, 20)
	for i := range ids {
		tasks.Go(func() {
			s := New(st, clusterKey)
			id, err := s.Resolve(ctx, "", EBS)
			require.NoError(t, err)
			_, err = s.Encrypt(ctx, id, []byte("x"), Use{})
			require.NoError(t, err)
			ids[i] = id
		})
	}
	tasks.Wait()
	for _, id := range ids {
		require.Equal(t, ids[0], id)
	}
	keys, err := New(st, clusterKey).Keys(ctx, "")
	require.NoError(t, err)
	require.Len(t, keys, 1)
}

// dying is a registry whose user dies before the first key is made.
type dying struct {
	store.Names
	died bool
}

func (d *dying) CreateName(ctx context.Context, n store.Name) (store.Name, error) {
	if n.Kind == store.NameKey && !d.died {
		d.died = true
		return store.Name{}, errors.New("died")
	}
	return d.Names.CreateName(ctx, n)
}

func TestDeathWhileAKeyIsMade(t *testing.T) {
	ctx := t.Context()
	for _, alias := range []string{"alias/mine", EBS} {
		st := memstore.New()
		_, _, err := New(&dying{Names: st}, clusterKey).create(ctx, Key{}, alias)
		require.EqualError(t, err, "died")
		s := New(st, clusterKey)
		keys, err := s.Keys(ctx, "")
		require.NoError(t, err)
		require.Empty(t, keys)
		if alias != EBS {
			_, err = s.Resolve(ctx, "", alias)
			requireFails(t, err, store.KindNotFound, ReasonKey)
			_, err = s.Create(ctx, Spec{Alias: alias})
			require.NoError(t, err)
		}
		id, err := s.Resolve(ctx, "", alias)
		require.NoError(t, err)
		_, err = s.Encrypt(ctx, id, []byte("x"), Use{})
		require.NoError(t, err)
		again, err := s.Resolve(ctx, "", alias)
		require.NoError(t, err)
		require.Equal(t, id, again, "one key, whoever begins")
	}
}
