package guard

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

func TestSquashCoversGroupZero(t *testing.T) {
	groups := []uint32{0, 5, 0}
	for name, c := range map[string]struct {
		grant      Grant
		sent, want machine.Caller
	}{
		"root":          {Grant{Squash: true}, machine.Caller{Groups: groups}, machine.Caller{UID: nobody, GID: nobody}},
		"primary":       {Grant{Squash: true}, machine.Caller{UID: 7}, machine.Caller{UID: 7, GID: nobody}},
		"supplementary": {Grant{Squash: true}, machine.Caller{UID: 7, GID: 8, Groups: groups}, machine.Caller{UID: 7, GID: 8, Groups: []uint32{5}}},
		"access point":  {Grant{Squash: true, User: &catalog.User{UID: 7, Groups: groups}}, machine.Caller{}, machine.Caller{UID: 7, GID: nobody, Groups: []uint32{5}}},
		"not squashed":  {Grant{}, machine.Caller{UID: 7, Groups: groups}, machine.Caller{UID: 7, Groups: groups}},
	} {
		c.grant.Name(&c.sent)
		require.Equal(t, c.want, c.sent, name)
		require.Equal(t, []uint32{0, 5, 0}, groups, name)
	}
}
