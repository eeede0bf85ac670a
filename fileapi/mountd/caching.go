package mountd

import (
	"cmp"
	"encoding/hex"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/fileapi/diskcache"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/version"
)

// Caching is what a mount keeps on its machine.
type Caching struct {
	Strict      bool   // see mount.Config
	WriteBehind bool   // likewise
	Dir         string // of the cache on disk; empty: there is none
	Bytes       int64  // its limit
}

// over returns c, with what it leaves out as it was.
func (c Caching) over(was Caching) Caching {
	if !c.Strict && !c.WriteBehind {
		c.Strict, c.WriteBehind = was.Strict, was.WriteBehind
	}
	return Caching{c.Strict, c.WriteBehind, cmp.Or(c.Dir, was.Dir), cmp.Or(c.Bytes, was.Bytes)}
}

// engine returns what the engine needs, and opens the cache for it. Each cluster has a directory of
// its own there, as two may give a blob the same id.
func (m *mounted) engine() (cfg mount.Config, err error) {
	c := m.terms.Caching
	cfg = mount.Config{Store: m.cluster, FS: m.cluster.NS(), Key: m.cluster.DataKey(), Version: version.Build, Logger: m.log, Strict: c.Strict, WriteBehind: c.WriteBehind}
	if m.sup != nil { // exports and imports have no supervisor
		cfg.StateTable = m.sup.stateTable
	}
	if cfg.Host, err = os.Hostname(); err != nil {
		return cfg, err
	}
	if c.Dir != "" {
		m.cache, err = diskcache.Open(m.cluster, filepath.Join(c.Dir, hex.EncodeToString(m.terms.Cluster)), c.Bytes, m.log)
		cfg.Store = m.cache
	}
	return cfg, err
}
