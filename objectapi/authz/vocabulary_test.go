package authz

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

func TestPoliciesMayTestEveryKeyOfS3(t *testing.T) {
	all := slices.Concat(slices.Collect(maps.Keys(keys)), slices.Collect(maps.Keys(listKeys)), slices.Collect(maps.Keys(tagKeys)), absentKeys)
	for family := range tagFamilies {
		all = append(all, family+"/name")
	}
	for _, key := range all {
		doc := fmt.Appendf(nil, `{"Statement":{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"Null":{%q:true}}}}`, key)
		_, err := policy.ParseNew(policy.OfIdentity, doc)
		assert.NoError(t, err, "add the key to the vocabulary of package policy")
	}
}
