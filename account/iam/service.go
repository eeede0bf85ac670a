package iam

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base32"
	"encoding/base64"
	"encoding/hex"
	"sync"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// RootAccount is the name of the account whose root administers the cluster.
const RootAccount = "root"

// pageSize is how many names are listed at a time.
const pageSize = 500

// Service manages and authenticates. Make one with [New].
type Service struct {
	// Generation returns the generation of the cluster's metadata. Set it before the first call. Nil
	// means that there was no restore or recovery.
	Generation func() store.Era
	// Sync waits until this node's copy of the registry has all committed changes. Set it before the
	// first call. Nil means that the copy never lags.
	Sync func(ctx context.Context) error

	names  store.Names
	sealed cipher.AEAD
	tokens tokenKey

	// accountNames has the names of the canonical ids that Settings was asked for, "" if the
	// account is gone; accountIDs the canonical ids of accounts' numbers. Neither ever changes.
	accountNames, accountIDs sync.Map

	guessing guessing
	budgets  sync.Map // *budget by budgetKey

	settings             *rowCache[Settings]
	keys                 *rowCache[openKey]
	users, groups, roles *rowCache[holder]
	policies             *rowCache[Source]
	trusts               *rowCache[policy.Policy] // of roles
	sessions             memo[string, *claims]    // by their tokens
	sessionPolicies      memo[string, *Source]    // by their documents

	uses     keyUses
	signOuts unsavedSignOuts
}

// New returns a service over a cluster's names. clusterKey seals secrets; every
// node of the cluster must be given the same.
func New(names store.Names, clusterKey [32]byte) *Service {
	s := &Service{
		names: names, sealed: newAEAD(clusterKey), tokens: clusterKey,
		users: holders(store.NameUser, "user"), groups: holders(store.NameGroup, "group"), roles: holders(store.NameRole, "role"),
		policies: &rowCache[Source]{kind: store.NamePolicy, prepare: prepareManaged},
		trusts:   &rowCache[policy.Policy]{kind: store.NameRole, prepare: prepareTrust},
		settings: &rowCache[Settings]{kind: store.NameAccount, prepare: settingsOf},
	}
	s.keys = &rowCache[openKey]{kind: store.NameAccessKey, prepare: s.prepareKey}
	return s
}

// SignWith replaces the cluster key for the tokens of sessions. Call it before the service is used.
func (s *Service) SignWith(key [32]byte) { s.tokens = key }

func newAEAD(key [32]byte) cipher.AEAD {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic("iam: " + err.Error()) // only for a wrong key length
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic("iam: " + err.Error())
	}
	return aead
}

// randomBytes returns n bytes from the system.
func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // never fails
	return b
}

func newCanonicalID() string { return hex.EncodeToString(randomBytes(32)) }

// NewID returns an id of 20 letters and digits, as AWS's are. Its prefix tells of what: AIDA a user,
// AGPA a group, AROA a role, ANPA a policy, AKIA an access key, ASIA that of a session.
func NewID(prefix string) string { return prefix + base32.StdEncoding.EncodeToString(randomBytes(10)) }

// newSecret returns a secret of 40 characters.
func newSecret() string { return base64.StdEncoding.EncodeToString(randomBytes(30)) }
