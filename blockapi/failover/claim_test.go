package failover

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
)

func TestWhenAClaimFences(t *testing.T) {
	idle := nbd.Claim{Generation: 3, Idle: true}
	for name, x := range map[string]struct {
		opened, now nbd.Claim
		fenced      bool
	}{
		"nothing happened":       {idle, idle, false},
		"a pod runs":             {idle, nbd.Claim{Generation: 5, Holder: "worker"}, true},
		"a pod has ended":        {idle, nbd.Claim{Generation: 7, Idle: true}, true},
		"the first pod ended":    {nbd.Claim{}, idle, true},
		"cleared after a pod":    {idle, nbd.Claim{Generation: 8}, true},
		"cleared without a pod":  {idle, nbd.Claim{Generation: 4}, false},
		"the first pod, cleared": {nbd.Claim{}, nbd.Claim{Generation: 5, LastPod: 3}, true},
		"only earlier pods":      {nbd.Claim{Generation: 5, LastPod: 3}, nbd.Claim{Generation: 8, LastPod: 3}, false},
		"its own pod, cleared":   {nbd.Claim{Generation: 2}, nbd.Claim{Generation: 5, Lost: true}, true},
		"only reserved by hand":  {nbd.Claim{}, nbd.Claim{Generation: 8}, false},
	} {
		v := &Volume{cfg: Config{Logger: slog.New(slog.DiscardHandler)}, status: Status{Claim: &x.opened}}
		v.heedClaim(&x.now)
		require.Equal(t, x.fenced, v.fenced.Load(), name)
	}
}
