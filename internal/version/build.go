package version

import (
	"regexp"
	"runtime/debug"
)

// Build is [Release] and, if the go command recorded it, the revision: "0.3.0+0123456789ab".
var Build = buildOf(debug.ReadBuildInfo())

// pseudoVersion matches the revision in the module version that `go install` records.
var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{12})`)

func buildOf(info *debug.BuildInfo, ok bool) string {
	if !ok {
		return Release
	}
	var revision, dirty string
	if m := pseudoVersion.FindStringSubmatch(info.Main.Version); m != nil {
		revision = m[1]
	}
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = ".dirty"
		}
	}
	if revision == "" {
		return Release
	}
	return Release + "+" + revision + dirty
}
