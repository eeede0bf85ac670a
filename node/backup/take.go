package backup

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"cairn/node/fabric"
	"cairn/node/pki"
	"cairn/node/root"
	pb "cairn/proto"
)

// Object is a part of a backup, and how far the backup is with it.
type Object struct {
	Name   string `json:"name"`
	Data   []byte `json:"data"`
	Done   int    `json:"done"` // groups that are complete
	Groups int    `json:"groups"`
}

// Take makes a backup of a formed cluster; every group needs a quorum. It hands put one
// object after the other, which must become durable in that order.
func Take(ctx context.Context, f fabric.Fabric, rc *root.Client, key pki.ClusterKey, put func(Object) error) (*Manifest, error) {
	m := &Manifest{Taken: time.Now().UTC().Truncate(time.Second), Cluster: hex.EncodeToString(rc.View().Cluster().ClusterId)}
	m.ID = Prefix + m.Taken.Format("20060102-150405-") + rand.Text()[:8]
	snaps, err := cut(ctx, f, rc)
	if err != nil {
		return nil, err
	}
	defer release(ctx, snaps)
	seal := sealingKey(key)
	// Groups take turns, so that no snapshot is idle while a large one is read.
	for queue := slices.Clone(snaps); len(queue) > 0; queue = queue[1:] {
		s := queue[0]
		name := m.ID + "/" + pageName(s.ID, s.Pages)
		page, more, err := s.next(ctx)
		if err != nil {
			return nil, fmt.Errorf("back up group %d: %w; take another backup", s.ID, err)
		}
		if more {
			queue = append(queue, s)
		} else {
			m.Groups = append(m.Groups, s.Group)
		}
		if err := put(Object{name, seal.Pack(nil, page, name), len(m.Groups), len(snaps)}); err != nil {
			return nil, err
		}
	}
	data, err := m.encode(seal)
	if err != nil {
		return nil, err
	}
	return m, put(Object{m.ID + "/" + manifestName, data, len(snaps), len(snaps)})
}

// next reads a page.
func (s *snapshot) next(ctx context.Context) (encoded []byte, more bool, err error) {
	var page pb.BackupPage
	if err := s.call(ctx, methodRead, &page); err != nil {
		return nil, false, err
	}
	s.Pages++
	if n := len(page.Rows); n > 0 {
		s.Rows += int64(n)
		s.from = append(page.Rows[n-1].Key, 0)
	}
	encoded, err = proto.Marshal(&page)
	return encoded, page.More, err
}
