// Command dist packs built cairn binaries for a release. `make dist` runs it.
//
// For each binary it writes a tar archive, a deb, an rpm and a container image, and for all of
// them SHA256SUMS. The packages hold what deploy/install.sh stages. The same inputs and
// SOURCE_DATE_EPOCH, which defaults to the time of the commit, give the same bytes.
//
// It is a module of its own, so that the product does not depend on the packaging libraries.
package main

import (
	"bufio"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const summary = "Object, block and file storage that survives the loss of a zone"

// release is what the files of all architectures have in common.
type release struct {
	source  string // the checkout
	staged  string // what install.sh has staged
	version string // without the revision
	build   string // with it
	date    time.Time
}

// binary is a cairn program.
type binary struct{ path, arch string }

// format is a kind of file in a release.
type format struct {
	name  string // with the version and the architecture as its two operands
	write func(*release, io.Writer, binary) error
}

var formats = map[string]format{
	"tar":   {"cairn_%s_linux_%s.tar.gz", (*release).writeArchive},
	"deb":   {"cairn_%s_%s.deb", (*release).writeDeb},
	"rpm":   {"cairn_%s_%s.rpm", (*release).writeRPM},
	"image": {"cairn_%s_%s.oci.tar", (*release).writeImage},
}

func main() {
	source := flag.String("source", ".", "root of the checkout")
	native := flag.String("native", "", "a cairn that runs on this host, for the version, man pages and completions (default: the first BINARY)")
	out := flag.String("out", "dist", "directory for the results")
	kinds := flag.String("formats", "tar,deb,rpm,image", "what to write")
	flag.Parse()
	if flag.NArg() == 0 {
		fmt.Fprintln(os.Stderr, "usage: dist [FLAG...] BINARY...")
		flag.PrintDefaults()
		os.Exit(2)
	}
	if *native == "" {
		*native = flag.Arg(0)
	}
	if err := run(*source, *native, *out, strings.Split(*kinds, ","), flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1)
	}
}

func run(source, native, out string, kinds, paths []string) error {
	staged, err := os.MkdirTemp("", "cairn-dist-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(staged)
	r, err := stage(source, native, staged)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	var sums []byte
	for _, path := range paths {
		settings, err := buildSettings(path)
		if err != nil {
			return err
		}
		if settings["GOOS"] != "linux" || settings["CGO_ENABLED"] != "0" {
			return fmt.Errorf("%s is not a static Linux program: build it with GOOS=linux CGO_ENABLED=0", path)
		}
		b := binary{path, settings["GOARCH"]}
		for _, kind := range kinds {
			f, ok := formats[kind]
			if !ok {
				return fmt.Errorf("unknown format %q: use tar, deb, rpm or image", kind)
			}
			name := fmt.Sprintf(f.name, r.version, b.arch)
			sum, err := create(filepath.Join(out, name), func(w io.Writer) error { return f.write(r, w, b) })
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			fmt.Println(name)
			sums = fmt.Appendf(sums, "%x  %s\n", sum, name)
		}
	}
	return os.WriteFile(filepath.Join(out, "SHA256SUMS"), sums, 0o644)
}

// stage installs the native binary into a directory, and asks it for the version.
func stage(source, native, staged string) (*release, error) {
	native, err := filepath.Abs(native)
	if err != nil {
		return nil, err
	}
	install := exec.Command("sh", filepath.Join(source, "deploy/install.sh"))
	install.Env = append(os.Environ(), "PREFIX=/usr", "DESTDIR="+staged, "BINARY="+native)
	if out, err := install.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("stage the files: %w\n%s", err, out)
	}
	var v struct{ Version string }
	out, err := exec.Command(native, "version", "--json").Output()
	if err == nil {
		err = json.Unmarshal(out, &v)
	}
	if err != nil {
		return nil, fmt.Errorf("%s version: %w", native, err)
	}
	r := &release{source: source, staged: staged, build: v.Version}
	r.version, _, _ = strings.Cut(v.Version, "+")
	r.date, err = releaseDate(native)
	return r, err
}

func releaseDate(native string) (time.Time, error) {
	if epoch := os.Getenv("SOURCE_DATE_EPOCH"); epoch != "" {
		seconds, err := strconv.ParseInt(epoch, 10, 64)
		if err != nil {
			return time.Time{}, fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
		}
		return time.Unix(seconds, 0).UTC(), nil
	}
	settings, err := buildSettings(native)
	if err != nil || settings["vcs.time"] == "" {
		return time.Now().UTC().Truncate(time.Second), err
	}
	return time.Parse(time.RFC3339, settings["vcs.time"])
}

func buildSettings(path string) (map[string]string, error) {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return nil, err
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	return settings, nil
}

// create writes a file and returns its SHA-256. After a failure the file does not exist.
func create(path string, write func(io.Writer) error) ([]byte, error) {
	f, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	hash := sha256.New()
	w := bufio.NewWriter(io.MultiWriter(f, hash))
	if err := errors.Join(write(w), w.Flush(), f.Close()); err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	return hash.Sum(nil), nil
}
