package minio

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// maxFile bounds one file of an archive when unpacked, in bytes.
const maxFile = 64 << 20

// Archive is the result of `mc admin cluster iam export`.
type Archive struct {
	policies        map[string]json.RawMessage
	users           map[string]user
	groups          map[string]group
	serviceAccounts map[string]serviceAccount
	// The policies of users, groups and identities of an external provider.
	userPolicies, groupPolicies, externalPolicies map[string]mapping
}

type user struct{ SecretKey, Status string }

type group struct {
	Status  string
	Members []string
}

type serviceAccount struct {
	Parent, SecretKey, Status string
	SessionPolicy             json.RawMessage
	Expiration                time.Time // in 1970: none
	Claims                    struct {
		Policy string `json:"sa-policy"`
	}
}

type mapping struct{ Policy string }

func (m mapping) names() (names []string) {
	for name := range strings.SplitSeq(m.Policy, ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			names = append(names, name)
		}
	}
	return names
}

// ReadArchive reads and checks a whole archive. Its errors never quote a secret.
func ReadArchive(name string) (*Archive, error) {
	z, err := zip.OpenReader(name)
	if err != nil {
		return nil, err
	}
	defer z.Close()
	return readArchive(&z.Reader)
}

// ParseArchive is [ReadArchive] for an archive in memory.
func ParseArchive(zipped []byte) (*Archive, error) {
	z, err := zip.NewReader(bytes.NewReader(zipped), int64(len(zipped)))
	if err != nil {
		return nil, err
	}
	return readArchive(z)
}

// HasUsers reports whether anybody but the root user has access.
func (a *Archive) HasUsers() bool {
	return len(a.users)+len(a.serviceAccounts)+len(a.externalPolicies) > 0
}

// Equal reports whether two archives have the same users, keys, groups and policies.
func (a *Archive) Equal(other *Archive) bool { return a.contents() == other.contents() }

func (a *Archive) contents() string {
	doc, _ := json.Marshal(map[string]any{ // all of it was read from JSON
		"policies": a.policies, "users": a.users, "groups": a.groups, "serviceAccounts": a.serviceAccounts,
		"userPolicies": a.userPolicies, "groupPolicies": a.groupPolicies, "externalPolicies": a.externalPolicies,
	})
	return policy.Unordered(doc)
}

func readArchive(z *zip.Reader) (*Archive, error) {
	a := &Archive{}
	// A missing file could hide a Deny, so all but the last are required.
	missing := map[string]any{
		"policies.json": &a.policies, "users.json": &a.users, "groups.json": &a.groups, "svcaccts.json": &a.serviceAccounts,
		"user_mappings.json": &a.userPolicies, "group_mappings.json": &a.groupPolicies, "stsuser_mappings.json": &a.externalPolicies,
	}
	for _, f := range z.File {
		if v := missing[path.Base(f.Name)]; v != nil {
			if err := readFile(f, v); err != nil {
				return nil, fmt.Errorf("%s: %w", path.Base(f.Name), err)
			}
			delete(missing, path.Base(f.Name))
		}
	}
	delete(missing, "stsuser_mappings.json")
	if names := sortedKeys(missing); len(names) > 0 {
		return nil, fmt.Errorf("it has no %s", strings.Join(names, ", "))
	}
	return a, nil
}

func readFile(f *zip.File, v any) error {
	if f.UncompressedSize64 > maxFile {
		return fmt.Errorf("it is larger than %d MiB", maxFile>>20)
	}
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	text, err := io.ReadAll(r) // zip checks the size and the checksum
	if err != nil {
		return err
	}
	err = json.Unmarshal([]byte(strings.TrimPrefix(string(text), "\ufeff")), v)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("it is not valid JSON at byte %d", syntax.Offset)
	}
	return err
}
