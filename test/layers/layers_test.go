package layers

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// module is the prefix of our own import paths.
const module = "github.com/cairn-storage/cairn/"

// pkg is what `go list -json` says of a package.
type pkg struct {
	ImportPath, Dir string
	GoFiles         []string
	Imports         []string
	Standard        bool
}

// rule forbids imports: a package below From must not import one below To.
type rule struct {
	From, To, Why string
}

// The rules add to the floors. Prefixes are paths in the module.
var rules = []rule{
	{"objectapi", "node", "front ends see the engine only through store"},
	{"blockapi", "node", "front ends see the engine only through store"},
	{"fileapi", "node", "front ends see the engine only through store"},
	{"objectapi", "placement", "front ends do not know where shards are"},
	{"blockapi", "placement", "front ends do not know where shards are"},
	{"fileapi", "placement", "front ends do not know where shards are"},
	{"account", "placement", "front ends do not know where shards are"},
	{"objectapi", "proto", "front ends speak to the engine in Go, not in messages"},
	{"blockapi", "proto", "front ends speak to the engine in Go, not in messages"},
	{"fileapi", "proto", "front ends speak to the engine in Go, not in messages"},
	{"account", "proto", "front ends speak to the engine in Go, not in messages"},
	{"objectapi", "objectapi/notify/sinks", "the brokers' libraries are large: only the program links them"},
	{"fileapi/vfs", "fileapi/fusefs", "the interface serves any protocol"},
	{"fileapi", "fileapi/machine/fsm", "clients of a filesystem send commands; only the server applies them"},
	{"csi", "node", "the driver sees a cluster through client"},
	{"csi", "account", "the driver sees a cluster through client"},
	{"csi", "blockapi", "the driver runs commands to attach volumes"},
	{"csi", "fileapi", "the driver runs commands to mount"},
	{"chaos", "node", "a chaos run sees a cluster from outside"},
	{"loadgen", "node", "a benchmark sees a cluster from outside"},
	{"remote", "placement", "a mount does not know where shards are"},
	{"objectapi", "remote", "only mounts reach the engine over the network"},
	{"blockapi", "remote", "only mounts reach the engine over the network"},
	{"cmd", "remote", "commands open filesystems through fileapi/mountd"},
	{"cmd", "server/remote", "commands open filesystems through fileapi/mountd"},
	{"cmd", "fileapi/bucketfs", "fileapi/mountd serves mounts"},
	{"cmd", "fileapi/diskcache", "fileapi/mountd serves mounts"},
	{"cmd", "blockapi/failover", "blockapi/mapd serves mapped volumes"},
	{"cmd", "internal/handover", "commands supervise no processes: fileapi/mountd and blockapi/mapd do"},
	{"server", "fileapi/mountd", "a node runs no client's daemon"},
	{"server", "blockapi/mapd", "a node runs no client's daemon"},
	{"placement", "proto", "placement is pure"},
	{"internal", "proto", "utilities import store at most"},
	{"client", "proto", "the public client imports store at most"},
	{"node/raftgroup", "node/root", "Raft groups do not know their state machines"},
	{"node/raftgroup", "node/meta", "Raft groups do not know their state machines"},
	{"node/root", "node/meta", "the root does not know the groups' contents"},
	{"node/data", "node/root", "disks store what they are told to"},
	{"node/data", "node/meta", "disks store what they are told to"},
	{"node/data", "node/blob", "disks store what they are told to"},
	{"node/journal/holder", "node/root", "disks store what they are told to"},
	{"node/fabric", "node/root", "the fabric carries, and does not read"},
}

func below(path, prefix string) bool {
	return path == prefix || strings.HasPrefix(path, prefix+"/")
}

func list(t *testing.T) []pkg {
	t.Helper()
	cmd := exec.Command("go", "list", "-json", "./...")
	cmd.Dir = filepath.Join("..", "..")
	out, err := cmd.Output()
	require.NoError(t, err)
	var all []pkg
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p pkg
		err := dec.Decode(&p)
		if errors.Is(err, io.EOF) {
			return all
		}
		require.NoError(t, err)
		all = append(all, p)
	}
}

func TestImportsGoOneWay(t *testing.T) {
	for _, p := range list(t) {
		from := strings.TrimPrefix(p.ImportPath, module)
		for _, imp := range p.Imports {
			to, ours := strings.CutPrefix(imp, module)
			for _, r := range rules {
				if ours && below(from, r.From) && below(to, r.To) {
					t.Errorf("%s imports %s: %s", from, to, r.Why)
				}
			}
		}
	}
}

func TestStoreKnowsOnlyTheStandardLibrary(t *testing.T) {
	for _, p := range list(t) {
		if p.ImportPath != module+"store" {
			continue
		}
		for _, imp := range p.Imports {
			require.NotContains(t, strings.SplitN(imp, "/", 2)[0], ".", "store imports %s", imp)
		}
	}
}

func TestEveryPackageSaysWhatItPromises(t *testing.T) {
	for _, p := range list(t) {
		documented := len(p.GoFiles) == 0
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.PackageClauseOnly|parser.ParseComments)
			require.NoError(t, err)
			documented = documented || hasText(f.Doc)
		}
		if !documented {
			t.Errorf("package %s has no comment", p.ImportPath)
		}
	}
}

func hasText(doc *ast.CommentGroup) bool { return doc != nil && len(doc.Text()) > 40 }
