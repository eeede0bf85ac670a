package iam

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPoliciesMayTestEveryGlobalKeyThatIsSet(t *testing.T) {
	for key := range globalKeys {
		assert.True(t, GlobalKey(key), "add %s to the vocabulary of package policy", key)
	}
}
