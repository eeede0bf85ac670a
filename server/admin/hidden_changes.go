package admin

import (
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// A caller whom [check.widenChange] admits may change other accounts, but the response to a change
// does not describe them. That prevents accidents only: such a caller can make any account's key.

// blindTo reports whether the caller may change the account of a canonical id, but not read it.
func (c *check) blindTo(owner string) bool { return c.blind && c.foreign(owner) }

// mayCopy refuses to take data out of an account that the caller may not read.
func (c *check) mayCopy(from, to string) error {
	if c.blindTo(from) && from != to {
		return otherAccounts("the source belongs to another account")
	}
	return nil
}

// hideDescription reduces the response to a change of a resource that the caller may not read to the id
// and to the settings that the change can make. c may be nil.
func (c *check) hideDescription(response any) any {
	if c == nil || !c.undescribed && !(c.blind && c.abroad) {
		return response
	}
	switch x := response.(type) {
	case client.Volume:
		return client.Volume{
			ID: x.ID, State: x.State, SizeGiB: x.SizeGiB, Type: x.Type, IOPS: x.IOPS, ThroughputMiB: x.ThroughputMiB,
			Attachments: []client.VolumeAttachment{}, Tags: map[string]string{},
		}
	case client.Snapshot:
		return client.Snapshot{ID: x.ID, Name: x.Name, Volume: x.Volume, State: x.State, Description: x.Description, Created: x.Created, Tags: x.Tags}
	case client.KMSKey:
		return client.KMSKey{ID: x.ID, Aliases: []string{}, State: x.State, Versions: x.Versions, Version: x.Version, Deletion: x.Deletion}
	case *client.FilesystemReplication:
		if x != nil {
			return client.FilesystemReplication{From: "(hidden)", To: x.To}
		}
	}
	return response
}

// hideObstacle replaces the reason why a filesystem cannot be deleted, which names it and its buckets,
// mounts or replica, if the caller may not read its account.
func (c *check) hideObstacle(f *catalog.Filesystem, err error) error {
	refused := store.Is(err, store.KindConflict) || store.Is(err, store.KindNotEmpty)
	if !refused || !c.blindTo(f.Owner) {
		return err
	}
	return &store.Error{
		Op: "delete filesystem", Kind: store.KindOf(err), Resource: f.ID(),
		Hint: "it is mounted, replicated, exposed as a bucket or not empty; to see which, repeat this command on a node or with the policy CairnAdministratorAccess",
	}
}

// rewrapInScope is rewrapBucketKeys, whose errors may name any account's buckets and keys.
func (h bucketKeyHandler) rewrapInScope(r *http.Request) (any, error) {
	keys, err := h.rewrapBucketKeys(r)
	return keys, recordingOf(r).check.hideRewrapFailure(err)
}

// hideRewrapFailure keeps only the kind of an error for a caller who may not read other accounts.
func (c *check) hideRewrapFailure(err error) error {
	if err == nil || !c.blind {
		return err
	}
	return &store.Error{
		Op: "rewrap keys", Kind: store.KindOf(err), Err: errors.New("the rewrap is not complete"),
		Hint: "keep the old root keys; to see the cause, repeat this command on a node or with the policy CairnAdministratorAccess",
	}
}
