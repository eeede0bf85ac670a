package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// Why the source may have an older state than its copy. To S3, a restore from a backup looks like
// deletions and changes by clients, so a run cannot rule one out once MinIO has been stopped.
const (
	doubtRestarted   = "MinIO has restarted and may have been restored from a backup"
	doubtDegraded    = "MinIO has had a server or drive that was offline or healing"
	doubtUnknown     = "MinIO no longer tells whether it has restarted"
	doubtOlderObject = "the source has an object that is older than its copy, as after a restore"
	doubtLostHold    = "the source has lost a legal hold without releasing it, as after a restore"
	doubtUnversioned = "a bucket of the source has lost its versioning, as after a restore"
)

// Withheld returns the text of a finding about a change that a run has not made because of a doubt.
func Withheld(what, doubt string) string {
	return fmt.Sprintf("%s, because %s; if the source has lost nothing, give --source-is-current once", what, doubt)
}

// Doubt returns why the source may have an older state than earlier runs copied; "" if there is no reason.
func (m *Migration) Doubt() string { return m.sourceDoubt }

// doubtSince returns why the source may have lost something since a run wrote a record.
func (m *Migration) doubtSince(r wire.Record, now serverState) string {
	switch {
	case m.SourceIsCurrent || r.Bucket == "":
		return ""
	case r.Doubt != "":
		return r.Doubt
	case now.degraded:
		return doubtDegraded
	case r.Started == 0:
		return ""
	case !now.known():
		return doubtUnknown
	case !now.startedAt(time.UnixMilli(r.Started)):
		return doubtRestarted
	}
	return ""
}

// assess decides in which buckets the run may only add versions. It runs before the first change,
// because a sign of a restore in one bucket holds for the others and for the users.
func (m *Migration) assess(ctx context.Context) error {
	var sign string
	if m.server.degraded && !m.SourceIsCurrent {
		sign = doubtDegraded
	}
	for _, b := range m.buckets {
		continuous := b.record.Started != 0 && m.server.known()
		if sign != "" || m.SourceIsCurrent || b.refused != nil || !b.exists || b.unproven || continuous {
			continue
		}
		sign, b.refused = b.findRestore(ctx)
		if temporary(b.refused) {
			return m.bucketFailed(ctx, b, b.refused)
		}
	}
	for _, b := range m.buckets {
		if b.exists && b.refused == nil {
			b.record.Doubt = cmp.Or(m.doubtSince(b.record, m.server), sign)
			m.sourceDoubt = cmp.Or(m.sourceDoubt, b.record.Doubt)
		}
		b.record.Started = 0
		if m.server.known() {
			b.record.Started = m.server.latest.UnixMilli()
		}
	}
	return nil
}

// findRestore lists both sides for a difference that no client of the source can have made.
func (b *bucket) findRestore(ctx context.Context) (sign string, err error) {
	if b.versioning == "" && b.recorded("versioning") != "" {
		return doubtUnversioned, nil
	}
	var unread error
	err = b.join(ctx, func(source, cluster []version, _ bool) {
		if sign == "" && unread == nil && len(cluster) > 0 {
			sign, unread = b.signOfRestore(ctx, compare(source, cluster))
		}
	})
	return sign, errors.Join(err, unread)
}

func (b *bucket) signOfRestore(ctx context.Context, p plan) (string, error) {
	for _, x := range p.copy {
		if x.goesBack() {
			return doubtOlderObject, nil
		}
	}
	for _, x := range p.present {
		if !importedAttributes(x.to).hold {
			continue
		}
		a, err := b.readAttributes(ctx, x.from, false)
		if temporary(err) {
			return "", err
		}
		if err == nil && !a.hold && !a.released { // update reports the other errors
			return doubtLostHold, nil
		}
	}
	return "", nil
}

// reassess looks at the source again before versions are removed, since a listing can take hours.
func (b *bucket) reassess(ctx context.Context) error {
	if b.record.Doubt != "" || b.SourceIsCurrent {
		return nil
	}
	now, _ := b.readServer(ctx) // an unknown state is a doubt
	b.record.Doubt = b.doubtSince(b.record, now)
	if b.sawOlder.Load() {
		b.record.Doubt = doubtOlderObject
	}
	if b.record.Doubt == "" {
		return nil
	}
	return b.saveRecord(ctx)
}
