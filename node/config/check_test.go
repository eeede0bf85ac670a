package config

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFileAsPeopleSaveIt(t *testing.T) {
	text := "dir: /d\nscrub_interval: 14d\ndown_out: 10 min\nlisten: 7500\nadvertise: 10.0.0.1\ns3: 80\nadmin: 9101\nnbd_tls:\n  auto: yes\n" +
		"domains: a.example, b.example\ndisks:\n  - /x\n  - path: /y\n    bytes: 10GiB\n    class: HDD\n  - {path: /z, bytes: 4096}\n"
	for _, saved := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), "---\n" + strings.TrimSpace(text)} {
		cfg, problems := Check(Source{File: write(t, saved)})
		require.Empty(t, problems)
		require.Equal(t, []time.Duration{14 * 24 * time.Hour, 10 * time.Minute}, []time.Duration{cfg.ScrubInterval, cfg.DownOut})
		require.Equal(t, []string{":7500", "10.0.0.1:7500", ":80", "127.0.0.1:9101"}, []string{cfg.Listen, cfg.Advertise, cfg.S3, cfg.Admin})
		require.Equal(t, []Disk{{"/x", 0, "ssd"}, {"/y", 10 << 30, "hdd"}, {"/z", 4096, "ssd"}}, cfg.Disks)
		require.Equal(t, []string{"a.example", "b.example"}, cfg.Domains)
		require.True(t, cfg.NBDTLS.Auto)
	}
}

func TestProblemsHaveTheirOrigin(t *testing.T) {
	file := write(t, "dir: /d\ndown_out: 600\nnmae: x\ndisks:\n  - path: /x\n    bytes: lots\n    clas: hdd\n  - path: /y\n    class: tape\nbackup:\n  keep: 0\n  interval: 1.5\nexpect: 0\n")
	_, problems := Check(Source{File: file, Env: []string{"CAIRN_ZON=a", "CAIRN_EXPECT=-1"}, Flags: map[string]string{"scrub_interval": "14"}})
	var got []string
	for _, p := range problems {
		got = append(got, strings.TrimPrefix(p.Error(), file))
	}
	require.Equal(t, []string{
		`:2: down_out: "600" needs a unit, as in 600s, 600m, 600h or 600d`,
		`:3: "nmae" is not a setting; did you mean "name"?`,
		`:6: disks[0].bytes: "lots" is not a size; write a number and a unit, as in 500MiB, 10GB or 1.5T`,
		`:7: "disks[0].clas" is not a setting; did you mean "disks[0].class"?`,
		`:9: class "tape" of disk /y must be ssd, hdd or archive`,
		`:11: backup.keep 0 must be at least 1`,
		`:12: backup.interval: "1.5" needs a unit, as in 1.5s, 1.5m, 1.5h or 1.5d`,
		`environment: warning: "CAIRN_ZON" is not a setting; did you mean "CAIRN_ZONE"?`,
		`--scrub-interval: scrub_interval: "14" needs a unit, as in 14s, 14m, 14h or 14d`,
		`CAIRN_EXPECT: expect -1 must be at least 1`,
	}, got)

	for text, want := range map[string]string{"dir: /d\nbackup:\n\tkeep: 1\n": ":3: .*not tabs", "dir: /d\ndir: /e\n": ":2: .*already defined"} {
		_, problems = Check(Source{File: write(t, text)})
		require.Regexp(t, want, problems.Err())
	}
}

// The releases accept these files, although YAML 1.2 and version 4 of the parser do not.
func TestLenientYAMLStillLoads(t *testing.T) {
	for text, want := range map[string]string{`dir: "/d"#comment`: "/d", `dir: "/d\'s"`: "/d's"} {
		c, problems := Check(Source{File: write(t, text)})
		require.NoError(t, problems.Err())
		require.Equal(t, want, c.Dir)
	}
}

func TestKubernetesVariablesAreIgnored(t *testing.T) {
	_, problems := Check(Source{Env: []string{
		"CAIRN_DIR=/d", "CAIRN_SERVICE_HOST=10.0.0.1", "CAIRN_SERVICE_PORT=9000", "CAIRN_SERVICE_PORT_S3=9000", "CAIRN_PORT=tcp://10.0.0.1:9000",
		"CAIRN_PORT_9000_TCP_PROTO=tcp", "CAIRN_S3_PORT=tcp://10.0.0.2:9000", "CAIRN_ADMIN_SERVICE_HOST=10.0.0.3", "CAIRN_JOIN_TOKEN_FILE=/t",
	}})
	require.Empty(t, problems)
}

func TestOnlyTheDirectoryIsRequired(t *testing.T) {
	cfg, err := Load(Source{Flags: map[string]string{"dir": "/d", "disks": "/x,/y"}})
	require.NoError(t, err)
	require.Equal(t, []Disk{{"/x", 0, "ssd"}, {"/y", 0, "ssd"}}, cfg.Disks)
	require.Equal(t, DefaultZone, cfg.Zone)
	host, port, err := net.SplitHostPort(cfg.Advertise)
	require.NoError(t, err)
	require.Equal(t, "7400", port)
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	require.NoError(t, err, "the address is one of this host")
	require.NoError(t, l.Close())

	cfg.Adopt("former-host", "z")
	require.Equal(t, []string{"former-host", "z"}, []string{cfg.Name, cfg.Zone})
	cfg, err = Load(Source{Flags: map[string]string{"dir": "/d", "name": "n", "zone": "a"}})
	require.NoError(t, err)
	cfg.Adopt("former-host", "z")
	require.Equal(t, []string{"n", "a"}, []string{cfg.Name, cfg.Zone})
}
