package ec2

import (
	"context"
	"crypto/x509"
	"encoding/xml"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access/accesstest"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

// env is the API over a store in memory, with two users.
type env struct {
	*Handler
	control *control.Service
	t       testing.TB
	mem     *memstore.Store
	host    *controltest.Host
	keys    map[string]iam.Key
	world   iamtest.World
	// users turns the numbers of accounts into their names in capitals, numbers back.
	users, numbers *strings.Replacer
}

func newEnv(t testing.TB) *env {
	e := &env{t: t, mem: memstore.New(machine.New()), keys: map[string]iam.Key{}}
	users := iam.New(e.mem, [32]byte{1})
	var names, numbers []string
	for _, name := range []string{"alice", "bob"} {
		u, err := users.CreateAccount(ctx, name)
		require.NoError(t, err)
		e.keys[name], err = users.CreateKey(ctx, name)
		require.NoError(t, err)
		names = append(names, iam.AccountID(u.CanonicalID), strings.ToUpper(name))
		numbers = append(numbers, strings.ToUpper(name), iam.AccountID(u.CanonicalID))
	}
	e.users, e.numbers = strings.NewReplacer(names...), strings.NewReplacer(numbers...)
	e.world = iamtest.World{T: t, Names: e.mem, IAM: users}
	log := slog.New(slog.DiscardHandler)
	e.host = controltest.NewHost(t, e.mem)
	volumes := control.New(control.Config{
		Store: e.mem, Keys: controltest.Keys(e.mem), Host: e.host, Logger: log,
		Quota: func(ctx context.Context, owner string) (iam.Quota, error) {
			if owner == control.Operator {
				return iam.Quota{}, nil
			}
			s, _ := users.Settings(ctx, owner)
			return s.Quota, nil
		},
	})
	e.control = volumes
	life, end := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { volumes.Run(life) })
	t.Cleanup(func() {
		end()
		running.Wait()
	})
	authority, err := nbdauth.NewAuthority(users, [32]byte{1})
	require.NoError(t, err)
	zones := func() []string { return []string{"a", "b", "rack-7"} }
	e.Handler, err = New(Config{
		Volumes: volumeops.New(volumes, "us-east-1", zones), NBD: &NBD{Authority: authority, Roots: func() []*x509.Certificate { return nil }},
		IAM: users, Region: "us-east-1", Zones: zones, Logger: log,
	})
	require.NoError(t, err)
	return e
}

// do sends a form and returns status and document.
func (e *env) do(user, form string) (int, string) {
	w := accesstest.Call(e, e.keys[user], Service, "POST", "/", e.numbers.Replace(form), "Content-Type", "application/x-www-form-urlencoded; charset=utf-8")
	require.NotEmpty(e.t, w.Header()["x-amzn-requestid"])
	return w.Code, strings.ReplaceAll(w.Body.String(), w.Header()["x-amzn-requestid"][0], "ID")
}

// outline returns a document with a line for each element, deeper ones further in.
func outline(t testing.TB, doc string) string {
	var out strings.Builder
	depth := 0
	for d := xml.NewDecoder(strings.NewReader(doc)); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return strings.TrimLeft(out.String(), "\n") + "\n"
		}
		require.NoError(t, err)
		switch x := token.(type) {
		case xml.StartElement:
			out.WriteString("\n" + strings.Repeat(" ", depth) + x.Name.Local)
			depth++
		case xml.CharData:
			if text := strings.TrimSpace(string(x)); text != "" {
				out.WriteString(" " + text)
			}
		case xml.EndElement:
			depth--
		}
	}
}
