package migrate

import (
	"context"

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
	var archive *minio.Archive
	zipped, err := m.readAdmin(ctx, "export-iam")
	if err == nil {
		archive, err = minio.ParseArchive(zipped)
	}
	problem := "MinIO has users or service accounts, which are not copied"
	if err != nil {
		problem = "it is not known whether MinIO has users (" + err.Error() + ")"
	} else if !archive.HasUsers() {
		return
	}
	m.Report(Finding{Entity: "users", Omission: "iam", Problem: problem + "; export them with `mc admin cluster iam export` and give --iam"})
}
