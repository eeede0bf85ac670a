package admin

import (
	"context"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

const referencePage = "../../docs/reference/admin-api.md"

// referenceSections assigns the files of package client to the headings of the page.
var referenceSections = []struct {
	title string
	files []string
}{
	{"Health and diagnostics", []string{"status.go", "identity.go", "scrub.go", "diagnostics.go", "history.go", "background.go"}},
	{"Topology", []string{"topology.go", "disk_reopen.go", "recovery.go"}},
	{"Metadata ranges", []string{"ranges.go"}},
	{"Upgrades", []string{"upgrade.go"}},
	{"Tokens and the CA", []string{"credentials.go"}},
	{"Metadata backup", []string{"backup.go"}},
	{"Off-site backup", []string{"offsite.go"}},
	{"Accounts and audit", []string{"accounts.go", "analyzer.go", "audit.go"}},
	{"KMS keys", []string{"kms.go"}},
	{"Buckets", []string{"buckets.go", "lifecycle.go", "targets.go"}},
	{"Migration", []string{"migration.go"}},
	{"Volumes and snapshots", []string{"volumes.go", "snapshots.go", "chunks.go"}},
	{"Filesystems", []string{"filesystems.go", "files.go", "shares.go", "nfs.go"}},
}

// gates returns the gate of each route.
func gates(*testing.T) map[string]gate { return new(Server).routes(Services{}).gates }

// routePatterns returns the patterns of the routes, except the catch-all.
func routePatterns(t *testing.T) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(gates(t))), func(pattern string) bool { return pattern == "/" })
}

// observedCall is the request that a client method sent.
type observedCall struct {
	pattern string   // the server's route that it matched; empty if none
	action  string   // the value of the route's {action}
	query   []string // parameter names
	body    []string // JSON field names
}

// observer is a transport that matches requests against the server's routes.
type observer struct {
	routes *http.ServeMux
	last   observedCall
}

func newObserver(t *testing.T) *observer {
	o := &observer{routes: http.NewServeMux()}
	o.routes.HandleFunc("/", func(http.ResponseWriter, *http.Request) {})
	for _, pattern := range routePatterns(t) {
		o.routes.HandleFunc(pattern, func(_ http.ResponseWriter, r *http.Request) {
			var body map[string]any
			_ = json.NewDecoder(r.Body).Decode(&body) // not every request has a JSON body
			o.last = observedCall{pattern, r.PathValue("action"), slices.Sorted(maps.Keys(r.URL.Query())), slices.Sorted(maps.Keys(body))}
		})
	}
	return o
}

var errObserved = errors.New("request observed")

func (o *observer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Body == nil {
		r.Body = http.NoBody
	}
	o.routes.ServeHTTP(nil, r)
	return nil, errObserved
}

// call invokes a client method with every argument populated. If name is not empty,
// it is the first argument after the context.
func (o *observer) call(t *testing.T, method, name string) observedCall {
	c, err := client.New(client.Config{Address: "127.0.0.1:0", HTTPClient: &http.Client{Transport: o}})
	require.NoError(t, err)
	m := reflect.ValueOf(c).MethodByName(method)
	args := []reflect.Value{reflect.ValueOf(t.Context())}
	for i := 1; i < m.Type().NumIn(); i++ {
		arg := reflect.New(m.Type().In(i)).Elem()
		if arg.Type() == reflect.TypeFor[[]byte]() {
			arg.SetBytes(make([]byte, client.ChunkSize))
		} else {
			populate(arg, true)
		}
		args = append(args, arg)
	}
	if name != "" {
		args[1].SetString(name)
	}
	o.last = observedCall{}
	results := m.Call(args)
	err, _ = results[len(results)-1].Interface().(error)
	require.ErrorIs(t, err, errObserved, method)
	require.NotEmpty(t, o.last.pattern, "Client.%s matches no route", method)
	return o.last
}

// clientCalls returns the methods of Client that send a request.
func clientCalls() map[string]reflect.Type {
	calls := map[string]reflect.Type{}
	for m := range reflect.TypeFor[*client.Client]().Methods() {
		if m.Type.NumIn() > 1 && m.Type.In(1) == reflect.TypeFor[context.Context]() {
			calls[m.Name] = m.Type
		}
	}
	return calls
}

func TestEveryRouteHasAClientMethod(t *testing.T) {
	o, reached := newObserver(t), map[string]bool{}
	for method := range clientCalls() {
		reached[o.call(t, method, "").pattern] = true
	}
	for _, profile := range []string{"profile", "trace", "symbol"} {
		reached[o.call(t, "Profile", profile).pattern] = true
	}
	require.ElementsMatch(t, routePatterns(t), slices.Collect(maps.Keys(reached)))
}

// referenceRow is a row in a table of routes.
type referenceRow struct{ Route, Summary, Input, Method, Result string }

// describeMethod builds a row from a method's doc comment, signature and request.
func describeMethod(t *testing.T, o *observer, decl *ast.FuncDecl, signature reflect.Type) referenceRow {
	method := decl.Name.Name
	call := o.call(t, method, "")
	row := referenceRow{Route: strings.Replace(call.pattern, "{action}", call.action, 1), Method: method}
	if strings.HasSuffix(row.Route, "/") {
		row.Route += "{name}"
	}

	sentence, _, _ := strings.Cut(strings.Join(strings.Fields(decl.Doc.Text()), " ")+" ", ". ")
	sentence, ok := strings.CutPrefix(sentence, method+" ")
	require.True(t, ok, "the comment of Client.%s must start with its name", method)
	sentence = regexp.MustCompile(`\[(?:Client\.)?(\w+)\]`).ReplaceAllString(sentence, "`$1`")
	row.Summary = strings.ToUpper(sentence[:1]) + sentence[1:] + "."

	var input []string
	for _, name := range call.query {
		input = append(input, "`?"+name+"`")
	}
	for _, name := range call.body {
		input = append(input, "`"+name+"`")
	}
	row.Input = strings.Join(input, " ")
	if signature.NumOut() > 1 {
		row.Result = strings.NewReplacer("*", "", "client.", "", "uint8", "byte").Replace(signature.Out(0).String())
	}
	return row
}

// TestAdminAPIReference fails if the reference is out of date. With UPDATE_DOCS=1 it
// rewrites the page.
func TestAdminAPIReference(t *testing.T) {
	type section struct {
		Title string
		Rows  []referenceRow
	}
	var sections []section
	o, remaining := newObserver(t), clientCalls()
	for _, s := range referenceSections {
		var rows []referenceRow
		for _, name := range s.files {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join("../../client", name), nil, parser.ParseComments)
			require.NoError(t, err)
			for _, d := range file.Decls {
				if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil && remaining[f.Name.Name] != nil {
					rows = append(rows, describeMethod(t, o, f, remaining[f.Name.Name]))
					delete(remaining, f.Name.Name)
				}
			}
		}
		sections = append(sections, section{s.title, rows})
	}
	require.Empty(t, remaining, "add the files of these methods to referenceSections")

	kinds := map[int][]client.Kind{}
	for k := client.KindInternal; k <= client.KindTooLarge; k++ {
		status := httpStatus(store.ErrKind(k))
		kinds[status] = append(kinds[status], k)
	}
	layout, err := template.ParseFiles("testdata/admin-api.md.tmpl")
	require.NoError(t, err)
	var page strings.Builder
	require.NoError(t, layout.Execute(&page, map[string]any{
		"Sections": sections, "Kinds": kinds,
		"BodyKiB": maxBody >> 10, "AuditPage": maxRecords, "BlockPage": machine.MaxBlocks,
		"ChunkMiB": client.ChunkSize >> 20, "ChecksumHeader": ChecksumHeader, "TokenDays": maxInvite.Hours() / 24,
	}))

	if os.Getenv("UPDATE_DOCS") == "1" {
		require.NoError(t, os.WriteFile(referencePage, []byte(page.String()), 0o644))
	}
	have, err := os.ReadFile(referencePage)
	require.NoError(t, err)
	require.Equal(t, page.String(), string(have), "run UPDATE_DOCS=1 go test ./server/admin -run TestAdminAPIReference")
}
