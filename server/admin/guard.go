package admin

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/localuser"
	"github.com/cairn-storage/cairn/store"
)

// guard lets in who may call.
func (a *authenticator) guard(routes router) http.Handler {
	origin := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rec := w.(*recording)
		_, pattern := routes.Handler(r)
		end := limitBodyTime(w, r, routes.gates[pattern].body)
		defer end()
		if err := a.mayCall(origin, r, routes.gates[pattern], &rec.call); err != nil {
			writeError(w, err)
			return
		}
		rec.admitted = true
		routes.ServeHTTP(w, r)
	})
}

func (a *authenticator) mayCall(origin *http.CrossOriginProtection, r *http.Request, g gate, call *audit.Call) error {
	if r.URL.Path == "/healthz" || r.URL.Path == "/readyz" {
		return nil
	}
	if err := origin.Check(r); err != nil {
		return denied(err, "call the API from a program, not from a web page")
	}
	if a.open && !fromConsole(r) && forwarded.FromThisHost(r) && !hasCredentials(r) {
		if err := checkLocalUser(r); err != nil {
			return err
		}
		// Without a token the name that was asked for must be this machine's: a
		// web page may have had its own name resolved to it.
		if !localName(r.Host) {
			return denied(fmt.Errorf("host %q", r.Host), "use http://127.0.0.1 or http://localhost")
		}
		call.Caller = administrator
		return nil
	}
	return a.authenticate(r, g, call)
}

// hasCredentials reports whether a request names its caller, however badly.
func hasCredentials(r *http.Request) bool {
	query := r.URL.Query()
	return r.Header.Get("Authorization") != "" || query.Has("X-Amz-Signature") || query.Has("Signature")
}

// localUser is the result of [localuser.Users.Admit], in the context of a connection.
type localUser struct{ refusal error }

// noteLocalUser returns an [http.Server.ConnContext] for [checkLocalUser].
func noteLocalUser(users localuser.Users) func(context.Context, net.Conn) context.Context {
	return func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, localUser{}, localUser{users.Admit(conn)})
	}
}

// checkLocalUser refuses a request unless the user of its connection was admitted.
func checkLocalUser(r *http.Request) error {
	user, ok := r.Context().Value(localUser{}).(localUser)
	if !ok {
		return denied(errors.New("no credentials"), "use `cairn login`")
	}
	return user.refusal
}

func denied(cause error, hint string) error {
	return &store.Error{Op: "admin call", Kind: store.KindDenied, Err: cause, Hint: hint}
}

// localName reports whether a Host header names this machine.
func localName(host string) bool {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	ip := net.ParseIP(strings.Trim(host, "[]"))
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

func isLoopback(a net.Addr) bool {
	tcp, ok := a.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

// ensureToken reads the token or makes one.
func ensureToken(path string) (string, error) {
	b, err := os.ReadFile(path)
	if err == nil {
		if t := strings.TrimSpace(string(b)); t != "" {
			return t, nil
		}
	} else if !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	var raw [32]byte
	rand.Read(raw[:]) // never fails
	token := hex.EncodeToString(raw[:])
	return token, durable.WriteFile(path, []byte(token+"\n"), 0o600)
}
