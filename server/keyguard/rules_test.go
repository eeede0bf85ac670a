package keyguard

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
)

// evidenceOf reads lists of keys. A node is "down", or its keys, with a * after the one that wraps.
func evidenceOf(own, stored string, others ...string) *evidence {
	e := &evidence{keys: append(strings.Fields(own), rootkey.Derived), stored: map[string]uint64{}}
	for key := range strings.FieldsSeq(stored) {
		e.stored[key]++
	}
	for i, text := range others {
		m := member{name: fmt.Sprint("n", i)}
		if text != "down" {
			m.keys = append(strings.Fields(strings.ReplaceAll(text, "*", "")), rootkey.Derived)
		}
		for key := range strings.FieldsSeq(text) {
			if name, wraps := strings.CutSuffix(key, "*"); wraps {
				m.wrapping = name
			}
		}
		e.others = append(e.others, m)
	}
	return e
}

func TestWhichNodeStartsAndWhatItWrapsWith(t *testing.T) {
	const rejected, none = "rejected", "none"
	for name, c := range map[string]struct {
		e    *evidence
		want string
	}{
		"the same key":                        {evidenceOf("A", "A", "A*", "A*"), "A"},
		"no key anywhere":                     {evidenceOf("", "cluster", "", ""), "cluster"},
		"another key":                         {evidenceOf("B", "", "A*", "A*"), rejected},
		"another key, all starting":           {evidenceOf("B", "", "A", "A"), rejected},
		"another key, one node down":          {evidenceOf("B", "A", "A", "down"), rejected},
		"another key, two nodes":              {evidenceOf("B", "", "A*"), rejected},
		"no key":                              {evidenceOf("", "A", "A*", "A*"), rejected},
		"beside a node with another key":      {evidenceOf("A", "A", "B", "A*"), "A"},
		"two that start and differ":           {evidenceOf("A", "", "B", "down"), none},
		"beside one that wraps nothing yet":   {evidenceOf("A", "A", "B*", "down"), none},
		"nobody responds":                     {evidenceOf("A", "A", "down", "down"), "A"},
		"all have lost a key":                 {evidenceOf("B", "A", "B*", "B*"), none},
		"all have lost the key file":          {evidenceOf("", "A cluster", "", ""), none},
		"one of two keys is lost":             {evidenceOf("C B", "A B"), "C"},
		"upgrade, another node had a key":     {evidenceOf("", "A cluster", "A", ""), "cluster"},
		"a single node has lost a key":        {evidenceOf("B", "A"), none},
		"first key, first node":               {evidenceOf("A", "cluster", "", ""), "cluster"},
		"first key, second node":              {evidenceOf("A", "cluster", "A", ""), "cluster"},
		"first key, last node":                {evidenceOf("A", "cluster", "A", "A"), "A"},
		"first key, restart without it":       {evidenceOf("", "cluster", "A", ""), "cluster"},
		"rotation, key added":                 {evidenceOf("A B", "A", "A*", "A*"), "A"},
		"rotation, restart before it":         {evidenceOf("A", "A", "A* B", "A* B"), "A"},
		"rotation, key moved first":           {evidenceOf("B A", "A", "A* B", "A* B"), "B"},
		"rotation, moved first too early":     {evidenceOf("B A", "A", "A* B", "A*"), "A"},
		"rotation, a node without any key":    {evidenceOf("B A", "A", "B A", ""), "B"},
		"rotation, old key removed":           {evidenceOf("B", "B", "B* A", "B* A"), "B"},
		"rotation, removed before the rewrap": {evidenceOf("B", "A B", "B* A", "B* A"), rejected},
		"upgrade, first node":                 {evidenceOf("A", "B", "down", "down"), none},
		"upgrade, first node with the key":    {evidenceOf("A", "A B", "down", "down"), "A"},
		"upgrade, last node":                  {evidenceOf("A", "A B", "B*", "A"), "A"},
		"upgrade, the odd node last":          {evidenceOf("B", "A B", "A*", "A*"), rejected},
		"upgrade, the odd node with both":     {evidenceOf("A B", "A B", "A*", "A*"), "A"},
		"upgrade, one node never had the key": {evidenceOf("A", "A cluster", "A*", ""), "A"},
		"upgrade, only this node had a key":   {evidenceOf("A", "A cluster", "", ""), none},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := c.e.choice()
			require.Equal(t, got == "", err != nil)
			if err := c.e.rejection(); err != nil {
				require.ErrorContains(t, err, "root key")
				got = rejected
			}
			require.Equal(t, c.want, cmp.Or(got, none))
		})
	}
}

func TestOnlyAMajoritySettlesTheKey(t *testing.T) {
	for final, e := range map[bool]*evidence{true: evidenceOf("A", "", "A", "down"), false: evidenceOf("A", "", "down", "down")} {
		_, got, err := e.choice()
		require.NoError(t, err)
		require.Equal(t, final, got)
	}
}

func TestTheOnlyCopyOfAKeyIsToBeKept(t *testing.T) {
	require.ErrorContains(t, evidenceOf("B", "A B", "A*", "A*").rejection(), `keep this node's key "B"`)
}
