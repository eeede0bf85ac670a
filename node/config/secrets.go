package config

import (
	"fmt"
	"os"
	"strings"
)

// The variables with the root account's first access key. They are no settings: those have flags,
// which everybody on the machine can read. Each also has a form with the suffix _FILE.
const (
	RootAccessKeyEnv = "CAIRN_ROOT_ACCESS_KEY"
	RootSecretKeyEnv = "CAIRN_ROOT_SECRET_KEY"
	fileSuffix       = "_FILE"
)

// JoinTokenEnv is the variable with the token for `cairn join`. It has a _FILE form too.
const JoinTokenEnv = "CAIRN_JOIN_TOKEN"

// RootAccessKey returns the access key that the environment gives the root account, or two empty
// strings. getenv is [os.Getenv].
func RootAccessKey(getenv func(string) string) (id, secret string, err error) {
	id, err = ReadSecret(getenv, RootAccessKeyEnv)
	if err != nil {
		return "", "", err
	}
	secret, err = ReadSecret(getenv, RootSecretKeyEnv)
	if err != nil {
		return "", "", err
	}
	if (id == "") != (secret == "") {
		return "", "", fmt.Errorf("set both %s and %s, or neither", RootAccessKeyEnv, RootSecretKeyEnv)
	}
	return id, secret, nil
}

// ReadSecret returns a variable's value, or the one line of the file that its _FILE form names.
func ReadSecret(getenv func(string) string, name string) (string, error) {
	value, path := getenv(name), getenv(name+fileSuffix)
	if path == "" {
		return value, nil
	}
	if value != "" {
		return "", fmt.Errorf("set either %s or %[1]s%s, not both", name, fileSuffix)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("%s%s: %w", name, fileSuffix, err)
	}
	value = strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	if value == "" || strings.ContainsAny(value, "\r\n") {
		return "", fmt.Errorf("%s%s: %s must have exactly one line", name, fileSuffix, path)
	}
	return value, nil
}
