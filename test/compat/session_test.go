package compat

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"
)

// sessionFile is a txtar archive: the steps, then the files that they need. Its header explains the steps.
const sessionFile = "session.txt"

type script struct {
	steps []step
	files []txtar.File
}

// step is a line of a session: words, then options after "->".
type step struct {
	words   []string
	options map[string]string
}

func (s step) has(option string) bool {
	_, ok := s.options[option]
	return ok
}

func readSteps(t *testing.T, r release) script {
	t.Helper()
	archive, err := txtar.ParseFile(r.file(sessionFile))
	require.NoError(t, err)
	sc := script{files: archive.Files}
	for line := range strings.Lines(string(archive.Comment)) {
		command, options, _ := strings.Cut(line, " -> ")
		s := step{strings.Fields(command), map[string]string{}}
		if len(s.words) == 0 || s.words[0] == "#" {
			continue
		}
		for option := range strings.FieldsSeq(options) {
			name, value, _ := strings.Cut(option, "=")
			s.options[name] = value
		}
		sc.steps = append(sc.steps, s)
	}
	return sc
}

// session runs steps against a new dev cluster, and collects the surface that they bring out.
type session struct {
	t       *testing.T
	cluster *cluster
	server  string // the binary of the nodes
	admin   *adminProxy
	release surface
	values  map[string]string
	seen    surface
	// optional is set while recording; see [source.optional].
	optional func(keys []string, key string) bool
}

// sessionKinds are the kinds of subjects that a session brings out on this host.
func sessionKinds() []string {
	if canMount() {
		return []string{"output", "reply", "metric", "mounted"}
	}
	return []string{"output", "reply", "metric"}
}

// newSession starts a server. The release's surface supplies the names of commands, routes and metrics.
func newSession(t *testing.T, client, server string, names surface) *session {
	dir := filepath.Join(t.TempDir(), "cluster")
	c, dev := startDev(t, server, dir, "--egress-allow", "127.0.0.1", "--offsite-target", t.TempDir())
	s := &session{t: t, cluster: c, server: server, admin: newAdminProxy(t, dir, names.names("route")), release: names, seen: surface{}}
	c.binary = client
	c.cli = c.with("CAIRN_ADMIN="+s.admin.dir, "AWS_SHARED_CREDENTIALS_FILE=one/credentials")
	s.seen.add("output cairn dev", jsonFields("", dev.events[0], nil)...)
	writeClusterKey(t, dir, filepath.Join(c.dir, "cluster.key"))
	require.NoError(t, os.WriteFile(filepath.Join(c.dir, "large"), content(0, 200_000), 0o600))
	s.values = map[string]string{"mountpoint": mountPoint(t), "emptydir": t.TempDir(), "webhook": s.admin.webhook}
	for _, name := range []string{"address1", "address2", "address3", "address4"} {
		s.values[name] = freeAddress(t)
	}
	return s
}

func freeAddress(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	return l.Addr().String()
}

func (s *session) run(sc script) {
	for _, f := range sc.files {
		require.NoError(s.t, os.WriteFile(filepath.Join(s.cluster.dir, f.Name), f.Data, 0o600))
	}
	for _, st := range sc.steps {
		switch {
		case st.words[0] == "skip" || st.has("fuse") && !canMount():
		case st.has("retry"):
			eventually(s.t, func() error { return s.do(st) })
		default:
			if err := s.do(st); err != nil {
				s.t.Error(err)
			}
		}
	}
}

// do runs a step and, if it ends as expected, notes what it printed and what the admin API replied.
func (s *session) do(st step) error {
	var words []string
	for _, word := range st.words {
		words = append(words, os.Expand(word, func(name string) string {
			require.Contains(s.t, s.values, name)
			return s.values[name]
		}))
	}
	r := s.execute(st, words)
	replies := s.admin.takeReplies()
	if want := cmp.Or(st.options["exit"], "0"); strconv.Itoa(r.exit) != want {
		return fmt.Errorf("%s: exit code %d instead of %s\n%s%s", strings.Join(words, " "), r.exit, want, r.stdout, r.stderr)
	}
	if want := st.options["prints"]; !strings.Contains(r.stdout, want) {
		return fmt.Errorf("%s: the output lacks %s\n%s", strings.Join(words, " "), want, r.stdout)
	}
	for _, reply := range replies {
		s.note(st, "reply "+reply.route, reply.body)
	}
	if words[0] == "cairn" {
		s.note(st, "output "+s.commandOf(words), r.stdout)
	}
	if name, field, ok := strings.Cut(st.options["save"], ":"); ok {
		s.values[name] = fieldOf(s.t, r.stdout, field)
	}
	return nil
}

func (s *session) execute(st step, words []string) result {
	switch {
	case words[0] == "cairn" && st.has("until"):
		text, err := json.Marshal(s.cluster.start(s.t, st.options["until"], words[1:]...).events)
		require.NoError(s.t, err)
		return result{stdout: string(text)}
	case s.commandOf(words) == "cairn restore": // it writes a node's directory, so it takes the node's binary
		offline := s.cluster.cli
		offline.binary = s.server
		return offline.try(s.t, append(words[1:], "--json")...)
	case words[0] == "cairn":
		return s.cluster.try(s.t, append(words[1:], "--json")...)
	case words[0] == "aws": // aws SERVICE METHOD PATH [FILE]
		var body []byte
		if len(words) > 4 {
			var err error
			body, err = os.ReadFile(filepath.Join(s.cluster.dir, words[4]))
			require.NoError(s.t, err)
			body = bytes.ReplaceAll(body, []byte("$role"), []byte(s.values["role"]))
		}
		sum := md5.Sum(body)
		return httpResult(s.cluster.send(s.t, words[1], words[2], words[3], string(body), "Content-MD5", base64.StdEncoding.EncodeToString(sum[:])))
	case words[0] == "remove":
		require.NoError(s.t, os.Remove(words[1]))
		return result{}
	case words[0] == "write":
		program(s.t, "qemu-io", qemuIO(s.cluster.export(words[1]), "write 0 4k", "flush")...)
		return result{}
	case words[0] == "metrics":
		status, text := s.admin.call(s.t, http.MethodGet, "/metrics", "")
		noteMetrics(s.seen, text)
		if missing := s.release.only("metric").missingFrom(s.seen); st.has("complete") && missing != nil {
			return result{stderr: "missing: " + strings.Join(missing, "\n"), exit: 1}
		}
		return httpResult(status, text)
	default: // METHOD PATH [BODY]
		return httpResult(s.admin.call(s.t, words[0], words[1], strings.Join(words[2:], " ")))
	}
}

// httpResult turns the status of a failed request into its exit code.
func httpResult(status int, body string) result {
	if status < http.StatusMultipleChoices {
		status = 0
	}
	return result{stdout: body, exit: status}
}

// commandOf returns the longest prefix of a command line that names a command.
func (s *session) commandOf(words []string) string {
	for len(words) > 1 && s.release["command "+strings.Join(words, " ")] == nil {
		words = words[:len(words)-1]
	}
	return strings.Join(words, " ")
}

// note adds the fields of the JSON documents in text to a subject.
func (s *session) note(st step, subject, text string) {
	if st.has("fuse") {
		subject = "mounted " + subject
	}
	var optional func([]string, string) bool
	if st.has("varies") {
		optional = s.optional
	}
	s.seen.add(subject)
	for decoder := json.NewDecoder(strings.NewReader(text)); ; {
		var document any
		if decoder.Decode(&document) != nil {
			return
		}
		s.seen.add(subject, jsonFields("", document, optional)...)
	}
}

// jsonFields returns the path and the type of every value in a document, except nulls. If
// optional is set, it also leaves out the keys that optional accepts and the scalars in arrays.
func jsonFields(path string, value any, optional func(keys []string, key string) bool) (fields []string) {
	kind := ""
	switch value := value.(type) {
	case nil:
		return nil
	case bool:
		kind = "bool"
	case float64:
		kind = "number"
	case string:
		kind = "string"
	case []any:
		kind = "array"
		for _, element := range value {
			if _, object := element.(map[string]any); object || optional == nil {
				fields = append(fields, jsonFields(path+"[]", element, optional)...)
			}
		}
	case map[string]any:
		kind = "object"
		keys := slices.Collect(maps.Keys(value))
		for _, key := range keys {
			if optional == nil || !optional(keys, key) {
				fields = append(fields, jsonFields(path+"."+strings.ReplaceAll(key, " ", "_"), value[key], optional)...)
			}
		}
	}
	return append(fields, cmp.Or(path, ".")+":"+kind)
}

// fieldOf returns a field of a JSON object.
func fieldOf(t *testing.T, text, field string) string {
	if strings.HasPrefix(text, "<") {
		return element(text, field)
	}
	var object map[string]any
	require.NoError(t, json.Unmarshal([]byte(text), &object))
	require.Contains(t, object, field)
	return fmt.Sprint(object[field])
}

var (
	metricType  = regexp.MustCompile(`^# TYPE (\w+) (\w+)`)
	metricLabel = regexp.MustCompile(`[{,](\w+=)"`)
)

// noteMetrics adds Cairn's own metrics from a scrape. Those of the Go runtime depend on the toolchain.
func noteMetrics(into surface, scrape string) {
	name := ""
	for line := range strings.Lines(scrape) {
		var items []string
		if m := metricType.FindStringSubmatch(line); m != nil {
			name, items = m[1], m[2:]
		} else if !strings.HasPrefix(line, "#") {
			for _, m := range metricLabel.FindAllStringSubmatch(line, -1) {
				items = append(items, m[1])
			}
		}
		if strings.HasPrefix(name, "cairn_") {
			into.add("metric "+name, items...)
		}
	}
}

// uncovered lists the commands without subcommands and the routes that a session neither
// exercises nor skips explicitly.
func uncovered(all surface, sc script) (names []string) {
	covered := func(kind, name string) bool {
		return all[kind+" "+name] != nil || all["mounted "+kind+" "+name] != nil || slices.ContainsFunc(sc.steps, func(st step) bool {
			return st.words[0] == "skip" && strings.HasPrefix(name, strings.Join(st.words[1:], " "))
		})
	}
	for _, command := range all.names("command") {
		if len(all.names("command "+command)) == 1 && !covered("output", command) {
			names = append(names, command)
		}
	}
	for _, route := range all.names("route") {
		if !covered("reply", route) {
			names = append(names, route)
		}
	}
	return names
}
