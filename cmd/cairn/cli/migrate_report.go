package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/migrate"
)

// migrateReport is the result of `cairn migrate`. Its findings wait in a file, since every object
// may have one.
type migrateReport struct {
	DryRun      bool    `json:"dry_run"`
	Complete    bool    `json:"complete"`
	Seconds     float64 `json:"seconds"`
	Buckets     int     `json:"buckets"`
	Copied      int64   `json:"copied"`
	CopiedBytes int64   `json:"copied_bytes"`
	Unchanged   int64   `json:"unchanged"`
	Updated     int64   `json:"updated"`
	Removed     int64   `json:"removed"`
	Kept        int64   `json:"kept"`
	Changed     int64   `json:"changed"`
	Failed      int64   `json:"failed"`
	Omitted     int64   `json:"omitted"`
	Accepted    int64   `json:"accepted"`
	Users       int     `json:"users"`
	Groups      int     `json:"groups"`
	Policies    int     `json:"policies"`
	Revoked     int     `json:"revoked"`

	accept migrate.Accept

	mu       sync.Mutex // for the following, and for Failed, Omitted and Accepted
	file     *os.File
	findings int
	err      error
}

func newMigrateReport(dryRun bool, accept migrate.Accept) (*migrateReport, error) {
	f, err := os.CreateTemp("", "cairn-migrate-")
	if err != nil {
		return nil, fmt.Errorf("create a file for the report: %w; set TMPDIR to a writable directory", err)
	}
	return &migrateReport{DryRun: dryRun, accept: accept, file: f}, os.Remove(f.Name())
}

func (r *migrateReport) close() { _ = r.file.Close() } // it has been read

func (r *migrateReport) add(f migrate.Finding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.findings++
	f.Accepted = r.accept.Covers(f)
	if f.Accepted {
		r.Accepted++
	} else if f.Omission != "" {
		r.Omitted++
	}
	if f.Failed {
		r.Failed++
	}
	r.err = cmp.Or(r.err, json.NewEncoder(r.file).Encode(f))
}

func (r *migrateReport) omitEntity(entity, problem string) {
	r.add(migrate.Finding{Entity: entity, Problem: problem, Omission: "iam"})
}

func (r *migrateReport) noteEntity(entity, problem string) {
	r.add(migrate.Finding{Entity: entity, Problem: problem})
}

// write prints the report, and returns the command's error. stopped is why the run ended early.
func (r *migrateReport) write(g *global, m *migrate.Migration, took time.Duration, stopped error) error {
	p := &m.Progress
	r.Buckets, r.Seconds, r.Complete = len(m.Buckets), took.Round(time.Millisecond).Seconds(), stopped == nil && r.Omitted == 0
	r.Copied, r.CopiedBytes, r.Unchanged = p.Copied.Load(), p.CopiedBytes.Load(), p.Unchanged.Load()
	r.Updated, r.Removed, r.Changed = p.Updated.Load(), p.Removed.Load(), p.Changed.Load()
	r.Kept = p.Kept.Load()
	w, write := bufio.NewWriter(g.out), r.writeText
	if g.json {
		write = r.writeJSON
	}
	if err := errors.Join(stopped, write(w), w.Flush(), r.err); err != nil || r.Complete {
		return err
	}
	return fmt.Errorf("the migration is incomplete (omissions: %d); remove the causes and run the command again, or accept them with --accept KIND:NAME", r.Omitted)
}

func (r *migrateReport) each(visit func(i int, f migrate.Finding)) error {
	d := json.NewDecoder(io.NewSectionReader(r.file, 0, 1<<62))
	for i := range r.findings {
		var f migrate.Finding
		if err := d.Decode(&f); err != nil {
			return fmt.Errorf("read the report's temporary file: %w", err)
		}
		visit(i, f)
	}
	return nil
}

func (r *migrateReport) writeJSON(w *bufio.Writer) error {
	head, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "%s,\n  \"findings\": [", bytes.TrimSuffix(head, []byte("\n}")))
	defer w.WriteString("\n  ]\n}\n")
	return r.each(func(i int, f migrate.Finding) {
		if i > 0 {
			w.WriteByte(',')
		}
		line, _ := json.Marshal(f) // it has only strings
		fmt.Fprintf(w, "\n    %s", line)
	})
}

func (r *migrateReport) writeText(w *bufio.Writer) error {
	if r.DryRun {
		fmt.Fprintln(w, "Dry run: nothing was changed. A run would give this result.")
	}
	fmt.Fprintf(w, "buckets   %d, in %s\n", r.Buckets, rough(client.Seconds(r.Seconds)))
	fmt.Fprintf(w, "versions  %d copied (%s), %d unchanged, %d updated, %d removed\n", r.Copied, size(uint64(r.CopiedBytes)), r.Unchanged, r.Updated, r.Removed)
	if r.Users+r.Groups+r.Policies > 0 {
		fmt.Fprintf(w, "users     %d, with %d groups and %d policies\n", r.Users, r.Groups, r.Policies)
	}
	if r.Revoked > 0 {
		fmt.Fprintf(w, "revoked   the keys of %s that only an earlier run had\n", counted(r.Revoked, "user"))
	}
	if r.Kept > 0 {
		fmt.Fprintf(w, "kept      %s that the source no longer has\n", counted(r.Kept, "version"))
	}
	err := errors.Join(
		r.writeFindings(w, "Notes:", func(f migrate.Finding) bool { return f.Omission == "" }),
		r.writeFindings(w, "Accepted:", func(f migrate.Finding) bool { return f.Accepted }),
		r.writeFindings(w, "Not carried over:", func(f migrate.Finding) bool { return f.Omission != "" && !f.Accepted }),
	)
	switch {
	case !r.Complete:
		fmt.Fprintln(w, "\nverdict   not safe to switch")
	case r.Accepted > 0:
		fmt.Fprintln(w, "\nverdict   complete, except for the accepted omissions")
	default:
		fmt.Fprintln(w, "\nverdict   complete")
	}
	return err
}

func (r *migrateReport) writeFindings(w *bufio.Writer, heading string, wanted func(migrate.Finding) bool) error {
	writeHeading := sync.OnceFunc(func() { fmt.Fprintln(w, "\n"+heading) })
	return r.each(func(_ int, f migrate.Finding) {
		if !wanted(f) {
			return
		}
		writeHeading()
		subject := cmp.Or(f.Entity, f.Subject())
		if f.Version != "" {
			subject += ", version " + f.Version
		}
		if f.Failed {
			subject = "FAILED " + subject
		}
		line := subject + ": " + f.Problem
		if f.Omission != "" {
			line += " [" + f.Omission + ":" + f.Subject() + "]"
		}
		fmt.Fprintf(w, "  %s\n", plain(line))
	})
}

func migrateProgress(p *migrate.Progress, elapsed time.Duration, ended bool) string {
	line := fmt.Sprintf("%d copied (%s, %s/s), %d unchanged", p.Copied.Load(), size(uint64(p.Bytes())),
		size(uint64(float64(p.Bytes())/elapsed.Seconds())), p.Unchanged.Load()+p.Updated.Load())
	if failed := p.Failed.Load(); failed > 0 {
		line += fmt.Sprintf(", %d failed", failed)
	}
	if ended {
		return line
	}
	if percent, left, known := p.Left(elapsed); known {
		return fmt.Sprintf("%s; %d %%, about %s left", line, percent, rough(client.Seconds(left.Seconds())))
	}
	return line + "; time left unknown"
}
