package cli_test

import "testing"

func TestVolumeRevertScripts(t *testing.T) { runVolumeScripts(t, "revert") }
