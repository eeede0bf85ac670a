package main

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	"github.com/goreleaser/nfpm/v2/rpm"
)

func (r *release) writeDeb(w io.Writer, b binary) error {
	info, err := r.packageInfo(b)
	if err != nil {
		return err
	}
	info.Depends = []string{"passwd"}
	for _, c := range info.Contents { // Debian's zsh has its own directory for packages
		c.Destination = strings.Replace(c.Destination, "/zsh/site-functions/", "/zsh/vendor-completions/", 1)
	}
	info.Contents = append(info.Contents, r.file(filepath.Join(r.source, "deploy/dist/needrestart.conf"), "/etc/needrestart/conf.d/cairn.conf", 0o644))
	info.Contents[len(info.Contents)-1].Type = files.TypeConfig
	return deb.Default.Package(info, w)
}

func (r *release) writeRPM(w io.Writer, b binary) error {
	info, err := r.packageInfo(b)
	if err != nil {
		return err
	}
	info.Depends = []string{"/usr/sbin/useradd"}
	info.RPM.BuildHost = "localhost"
	return rpm.DefaultRPM.Package(info, w)
}

// packageInfo describes the staged files, with b as the program. The configuration is not among
// them: setup.sh creates it, so no upgrade replaces it or asks about it.
func (r *release) packageInfo(b binary) (*nfpm.Info, error) {
	info := &nfpm.Info{
		Name: "cairn", Version: r.version, Arch: b.arch, Platform: "linux", Section: "admin", Priority: "optional", MTime: r.date,
		Maintainer: "The Cairn authors", Homepage: "https://github.com/cairn-storage/cairn",
		Description: summary + "\nOne cluster serves objects over S3, block volumes over NBD and shared\nfilesystems over FUSE.",
	}
	info.Suggests = []string{"fuse3"}
	info.Scripts = nfpm.Scripts{
		PostInstall: filepath.Join(r.source, "deploy/setup.sh"),
		PreRemove:   filepath.Join(r.source, "deploy/dist/preremove.sh"),
		PostRemove:  filepath.Join(r.source, "deploy/dist/postremove.sh"),
	}
	err := filepath.WalkDir(r.staged, func(path string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, r.staged)
		var c *files.Content
		switch {
		case err != nil:
			return err
		case d.IsDir() && !strings.Contains(name, "/cairn"): // it belongs to the system
			return nil
		case d.IsDir():
			c = r.file("", name, 0o755)
			c.Type = files.TypeDir
		case d.Type() == fs.ModeSymlink:
			c = r.file("", name, 0o777)
			c.Type = files.TypeSymlink
			c.Source, err = os.Readlink(path)
		case name == "/usr/bin/cairn":
			c = r.file(b.path, name, 0o755)
		default:
			c = r.file(path, name, 0o644)
		}
		info.Contents = append(info.Contents, c)
		return err
	})
	info.DisableGlobbing = true
	return nfpm.WithDefaults(info), err
}

func (r *release) file(source, name string, mode fs.FileMode) *files.Content {
	return &files.Content{Source: source, Destination: name, FileInfo: &files.ContentFileInfo{Mode: mode, MTime: r.date}}
}
