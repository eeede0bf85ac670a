package node

import "runtime/debug"

// Version identifies this build. `make build` sets it with the linker's -X flag; otherwise
// it comes from the build information that the go command embeds.
var Version string

func init() {
	if Version == "" {
		info, _ := debug.ReadBuildInfo()
		Version = versionOf(info)
	}
}

// versionOf returns the module version, as `go install` records it, or else the VCS
// revision, or else "dev". info may be nil.
func versionOf(info *debug.BuildInfo) string {
	if info == nil {
		return "dev"
	}
	if v := info.Main.Version; v != "" && v != "(devel)" {
		return v
	}
	var revision, dirty string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "-dirty"
		}
	}
	if revision == "" {
		return "dev"
	}
	return revision + dirty
}
