package migrate

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/migrate/minio"
)

// readAdmin returns the response to a GET of MinIO's admin API.
func (m *Migration) readAdmin(ctx context.Context, call string, pairs ...string) ([]byte, error) {
	return m.read(ctx, m.From, s3client.Request{Bucket: "minio", Key: "admin/v3/" + call, Query: query("", pairs...)})
}

// ReportUsers is for a run that copies no users. It reports an omission unless a MinIO says that it has none.
func (m *Migration) ReportUsers(ctx context.Context) {
	if !m.minio {
		return
	}
	archive, err := m.readUsers(ctx)
	problem := "MinIO has users or service accounts, which are not copied"
	if err != nil {
		problem = "it is not known whether MinIO has users (" + err.Error() + ")"
	} else if !archive.HasUsers() {
		return
	}
	m.Report(Finding{Entity: "users", Omission: "iam", Problem: problem + "; export them with `mc admin cluster iam export` and give --iam"})
}

// NoteServerSettings reports what a MinIO does for all buckets without a setting of theirs.
func (m *Migration) NoteServerSettings() {
	if m.minio {
		m.Report(Finding{Entity: "CORS", Problem: "MinIO's server-wide setting, which allows every origin by default, is not copied; " +
			"if web pages use a bucket, give it rules with `aws s3api put-bucket-cors`"})
	}
}

func (m *Migration) readUsers(ctx context.Context) (*minio.Archive, error) {
	zipped, err := m.readAdmin(ctx, "export-iam")
	if err != nil {
		return nil, err
	}
	return minio.ParseArchive(zipped)
}

// CheckArchive reports an omission unless an archive has the users that a MinIO has now. It returns
// whether they are known to differ.
func (m *Migration) CheckArchive(ctx context.Context, archive *minio.Archive) (stale bool) {
	if !m.minio {
		return false
	}
	current, err := m.readUsers(ctx)
	problem := "MinIO's users, keys or policies differ from it; export them again"
	if err != nil {
		problem = "it is not known whether it is up to date (" + err.Error() + "); use MinIO's root key"
	} else if archive.Equal(current) {
		return false
	}
	m.Report(Finding{Entity: "archive", Omission: "iam", Problem: problem})
	return err == nil
}

// serverState is what a MinIO says about itself. It is zero for another store.
type serverState struct {
	earliest, latest time.Time // the bounds of its last start, by this machine's clock
	degraded         bool
}

func (s serverState) known() bool { return !s.latest.IsZero() }

// startedAt reports whether the upper bound from an earlier reading is of the same start. A start
// long before that bound is another server's.
func (s serverState) startedAt(latest time.Time) bool {
	return !s.earliest.After(latest) && s.latest.After(latest.Add(-time.Minute))
}

func (m *Migration) readServer(ctx context.Context) (s serverState, err error) {
	if !m.minio {
		return s, nil
	}
	asked := time.Now()
	doc, err := m.readAdmin(ctx, "info")
	if err != nil {
		return s, err
	}
	h, err := minio.ParseHealth(doc)
	if err != nil {
		return s, err
	}
	return serverState{asked.Add(-h.Uptime - time.Second), time.Now().Add(-h.Uptime + time.Second), h.Degraded}, nil
}

func (m *Migration) omitSource(subject, problem string) {
	m.Report(Finding{Entity: "source " + subject, Omission: "source", Problem: problem})
}

// inspectMinIO reports why MinIO's listings may be incomplete. They silently leave out the buckets
// and tags that the key may not read. all says that the run is for every bucket.
func (m *Migration) inspectMinIO(ctx context.Context, all bool) (err error) {
	account, err := m.readAdmin(ctx, "accountinfo")
	if temporary(err) {
		return explainSource("read the permissions of the source's key", err)
	}
	m.listsTags = minio.AllowsEverywhere(account, m.Key, "s3:GetObjectTagging")
	m.hidesBuckets = !minio.AllowsEverywhere(account, m.Key, "s3:ListAllMyBuckets")
	if all && m.hidesBuckets {
		m.omitSource("key", "MinIO may hide buckets from it; use the root key, or name the buckets")
	}
	m.server, err = m.readServer(ctx)
	switch {
	case err != nil:
		m.omitSource("drives", "it is not known whether all are online ("+err.Error()+"); use a key that has admin:ServerInfo")
	case m.server.degraded:
		m.omitSource("drives", "one is offline or healing, so listings may lack objects; see `mc admin info`")
	}
	return ctx.Err()
}

// recheckMinIO reports a MinIO that was healthy at the start of the run and has not stayed so.
func (m *Migration) recheckMinIO(ctx context.Context) error {
	if !m.server.known() || m.server.degraded {
		return nil
	}
	now, err := m.readServer(ctx)
	if ctx.Err() == nil && (err != nil || now.degraded || !now.startedAt(m.server.latest)) {
		m.omitSource("drives", "MinIO stopped or lost a drive during the run; run the command again")
	}
	return ctx.Err()
}
