package admin

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// FilesystemLifecycle is when files move to other tiers, and what is in those.
type FilesystemLifecycle struct {
	IADays      uint32 `json:"ia_days,omitempty"`      // without use, after which a file moves there; 0: never
	ArchiveDays uint32 `json:"archive_days,omitempty"` // the same
	Back        bool   `json:"back,omitempty"`         // a file that is used moves back
	// Counted is when the rest was true, in bytes; nil: nothing was counted yet.
	Counted *time.Time `json:"counted,omitempty"`
	IA      uint64     `json:"ia"`
	Archive uint64     `json:"archive"`
	Moving  bool       `json:"moving"`            // files are being looked at just now
	Trouble string     `json:"trouble,omitempty"` // why a file could not be moved; it is tried again
}

// lifecycleOf returns the rules of a filesystem, nil if there never were any.
func lifecycleOf(ctx context.Context, c *gateway.Files, f *catalog.Filesystem) (*FilesystemLifecycle, error) {
	l, err := c.Lifecycle(ctx, f)
	if err != nil || l.Since == 0 {
		return nil, err
	}
	x := &FilesystemLifecycle{
		IADays: l.IA, ArchiveDays: l.Archive, Back: l.Back, IA: l.Held[machine.TierIA], Archive: l.Held[machine.TierArchive],
		Moving: l.Next != 0, Trouble: l.Trouble,
	}
	if l.Ended != 0 {
		at := l.Ended.Std()
		x.Counted = &at
	}
	return x, nil
}

// wantedRules reads rules: "none", or some of "ia=DAYS", "archive=DAYS" and "back", with commas.
func wantedRules(text string) (r machine.Rules, err error) {
	wrong := &store.Error{
		Op: "set lifecycle", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.60q", text),
		Hint: fmt.Sprintf("say none, or ia=DAYS, archive=DAYS (more than ia) and back, with commas between; up to %d days", machine.MaxIdle),
	}
	if text == "none" {
		return r, nil
	}
	for part := range strings.SplitSeq(text, ",") {
		name, value, given := strings.Cut(part, "=")
		days, err := strconv.ParseUint(value, 10, 32)
		valid := err == nil && days > 0 && days <= machine.MaxIdle
		switch {
		case name == "back" && !given:
			r.Back = true
		case name == "ia" && valid:
			r.IA = uint32(days)
		case name == "archive" && valid:
			r.Archive = uint32(days)
		default:
			return r, wrong
		}
	}
	if r.Archive > 0 && r.Archive <= r.IA {
		return r, wrong
	}
	return r, nil
}
