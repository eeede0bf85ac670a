package ec2

import (
	"slices"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
)

// need refuses a request unless the caller has its action on some resources. It is asked
// only when all parameters are good.
type need func() error

// ready returns the first reason not to carry a request out: a mistake in its parameters, a
// need that is not met, or DryRun. An action without needs is about no resource, and must be
// allowed on "*". Nothing may be read for the answer or changed before.
func (q *request) ready(needs ...need) error {
	dry := q.flag("DryRun")
	if err := q.mistake(); err != nil {
		return err
	}
	if len(needs) == 0 {
		needs = []need{func() error { return q.may.On(permit.Account(q.region, q.who)) }}
	}
	for _, need := range needs {
		if err := need(); err != nil {
			return err
		}
	}
	if dry {
		return apiError("DryRunOperation", "Request would have succeeded, but DryRun flag is set.")
	}
	return nil
}

func (q *request) onVolume(id catalog.VolumeID, keys ...iam.Keys) need {
	return func() error {
		_, err := q.may.Volume(id, keys...)
		return err
	}
}

func (q *request) onSnapshot(id catalog.SnapshotID, keys ...iam.Keys) need {
	return func() error {
		_, err := q.may.Snapshot(id, keys...)
		return err
	}
}

func (q *request) onInstance(host string) need {
	return func() error { return q.may.On(permit.Instance(q.region, q.who, host)) }
}

// onNewVolume needs the source, and the volume as it will be.
func (q *request) onNewVolume(x *control.CreateVolume) need {
	return func() (err error) {
		switch {
		case x.Snapshot != catalog.SnapshotID{}:
			_, err = q.may.Snapshot(x.Snapshot)
		case x.Volume != catalog.VolumeID{}:
			_, err = q.may.Volume(x.Volume)
		}
		if err != nil {
			return err
		}
		p, err := q.volumes.Plan(q.ctx, q.who, x)
		if err != nil {
			return err
		}
		return q.may.Demands().NewVolume(x, p)
	}
}

// onModification needs the volume as it is and as it will be.
func (q *request) onModification(id catalog.VolumeID, x *machine.Modify) need {
	return func() error {
		v, err := q.may.Volume(id)
		if err != nil {
			return err
		}
		return q.may.Demands().Modification(v, x)
	}
}

func (q *request) onAttachment(id catalog.VolumeID, host string) need {
	return func() error {
		if err := q.onInstance(host)(); err != nil {
			return err
		}
		_, err := q.may.Volume(id)
		return err
	}
}

// onDetachment needs the volume and the host, which it fills in if the request names none
// and there is but one.
func (q *request) onDetachment(id catalog.VolumeID, host *string) need {
	return func() error {
		v, err := q.may.Volume(id)
		if err != nil {
			return err
		}
		if *host == "" && len(v.Attachments) == 1 {
			*host = v.Attachments[0].Host
		}
		return q.onInstance(*host)()
	}
}

// onNewSnapshot needs the volume, and the snapshot that is to be taken of it.
func (q *request) onNewSnapshot(id catalog.VolumeID, tags []machine.Tag) need {
	return func() error {
		v, err := q.may.Volume(id)
		if err != nil {
			return err
		}
		return q.may.Demands().NewSnapshot(v, tags)
	}
}

// onCopy needs a snapshot, and the copy that is to be made of it.
func (q *request) onCopy(id catalog.SnapshotID, want control.Encrypt, tags []machine.Tag) need {
	return func() error {
		src, err := q.may.Snapshot(id)
		if err != nil {
			return err
		}
		p, err := q.volumes.Plan(q.ctx, q.who, &control.CreateVolume{Snapshot: id, Encrypt: want}) // encrypted alike
		if err != nil {
			return err
		}
		keys := iam.Keys{"ec2:parentsnapshot": {permit.SnapshotARN(q.region, id.String())}, "ec2:encrypted": {yesNo(p.Encrypted)}}
		return q.may.Create(permit.NewSnapshot(q.region, q.who, src.Size).With(keys), tags)
	}
}

// onRestores needs each snapshot in each zone.
func (q *request) onRestores(ids []catalog.SnapshotID, zones []string) (needs []need) {
	for _, id := range ids {
		for _, z := range slices.Compact(slices.Sorted(slices.Values(zones))) {
			needs = append(needs, q.onSnapshot(id, iam.Keys{"ec2:availabilityzone": {q.zoneName(z)}}))
		}
	}
	return needs
}
