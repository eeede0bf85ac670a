package iamapi

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/store"
)

type aliasInput struct {
	AccountAlias string `valid:"required,min=3,max=63" pattern:"[a-z0-9]+(-[a-z0-9]+)*"`
}

// createAccountAlias replaces the one that the account has. Aliases are unique in the cluster.
func createAccountAlias(c *call, in *aliasInput) (*none, error) {
	if err := c.authorize("*", nil); err != nil {
		return nil, err
	}
	if len(in.AccountAlias) == len(c.accountID) && strings.Trim(in.AccountAlias, "0123456789") == "" {
		return nil, invalidRequest("An alias must not be a number of 12 digits.")
	}
	row := c.row(store.NameAccountAlias, in.AccountAlias)
	if row.ID != 0 {
		return nil, alreadyExists("The account alias %s already exists.", in.AccountAlias)
	}
	c.dropAlias()
	row.Owner, c.ledger.Alias = c.account.Owner, in.AccountAlias
	c.change(store.NamePut, row)
	return nil, nil
}

func deleteAccountAlias(c *call, in *aliasInput) (*none, error) {
	if err := c.authorize("*", nil); err != nil {
		return nil, err
	}
	if c.ledger.Alias != in.AccountAlias {
		return nil, noSuchEntity("The account alias %s cannot be found.", in.AccountAlias)
	}
	c.dropAlias()
	return nil, nil
}

func (c *call) dropAlias() {
	if c.ledger.Alias == "" {
		return
	}
	if row := c.row(store.NameAccountAlias, c.ledger.Alias); row.ID != 0 {
		c.change(store.NameDelete, row)
	}
	c.ledger.Alias = ""
}

type aliasesOutput struct {
	AccountAliases []string
	paged
}

func listAccountAliases(c *call, _ *paging) (*aliasesOutput, error) {
	return &aliasesOutput{AccountAliases: strings.Fields(c.ledger.Alias)}, c.authorize("*", nil)
}

type summaryOutput struct{ SummaryMap map[string]int }

func getAccountSummary(c *call, _ *none) (*summaryOutput, error) {
	if err := c.authorize("*", nil); err != nil {
		return nil, err
	}
	m := map[string]int{
		"AccessKeysPerUserQuota": c.keyLimit(), "GroupsPerUserQuota": maxGroupsOfUser, "VersionsPerPolicyQuota": maxVersions,
		"PolicySizeQuota": maxManagedSize, "AssumeRolePolicySizeQuota": maxTrustSize,
		"AccountAccessKeysPresent": min(len(c.accessKeys(nil)), 1), "PolicyVersionsInUse": len(c.usages()),
		"Providers":         len(slices.Collect(c.scan(store.NameProvider, c.account.Owner, "", ""))),
		"AccountMFAEnabled": 0, "MFADevices": 0, "MFADevicesInUse": 0,
	}
	for name, k := range map[string]*kind{"Users": users, "Groups": groups, "Roles": roles, "Policies": policies, "InstanceProfiles": profiles} {
		m[name], m[name+"Quota"] = c.ledger.Counts[k.row], c.limit(k)
		if k.maxInline > 0 {
			m[k.title+"PolicySizeQuota"], m["AttachedPoliciesPer"+k.title+"Quota"] = k.maxInline, maxAttached
		}
	}
	for d := range c.all(devices) {
		m["MFADevices"]++
		if !d.device.Enabled.IsZero() {
			m["MFADevicesInUse"]++
		}
		if d.device.Serves("") {
			m["AccountMFAEnabled"] = 1
		}
	}
	return &summaryOutput{m}, nil
}
