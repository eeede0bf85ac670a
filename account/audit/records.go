package audit

import (
	"cmp"
	"crypto/tls"
	"net"
	"slices"
	"strings"
	"time"
	"uuid"
)

// maxText bounds what a client chooses of a record outside its parameters, in bytes.
const maxText = 1200

// Records returns a record for the caller's account, and one for each other account that owns
// one of the resources. Those others see of the caller only its account and its id. A call that
// concerns no account gives a record whose Recipient is empty.
func (c *Call) Records(region string, at time.Time) []Record {
	r := Record{
		Version: "1.09", Caller: c.caller(), Time: at.UTC().Truncate(time.Second), Source: Source(c.Service), Name: cut(cmp.Or(c.Name, Unknown)),
		Region: region, Address: c.Remote, Agent: cut(c.Agent), ErrorCode: cut(c.ErrorCode), ErrorMessage: cut(c.ErrorMessage),
		Parameters: Describe(c.Input), Additional: Describe(c.Additional), RequestID: c.RequestID, ReadOnly: c.ReadOnly,
		Type: "AwsApiCall", Management: !c.Data, Category: Management,
	}
	if c.Data {
		r.Category = Data
	}
	if !c.ReadOnly && c.ErrorCode == "" {
		r.Response = Describe(c.Output)
	}
	if host, _, err := net.SplitHostPort(c.Remote); err == nil {
		r.Address = host
	}
	r.Address, r.Agent = cmp.Or(r.Address, r.Caller.InvokedBy), cmp.Or(r.Agent, r.Caller.InvokedBy)
	if c.TLS != nil {
		r.TLS = &TLS{strings.Replace(tls.VersionName(c.TLS.Version), " ", "v", 1), tls.CipherSuiteName(c.TLS.CipherSuite), cut(c.Host)}
	}
	accounts := []string{r.Caller.Account}
	for _, res := range c.Resources {
		res.Account, res.ARN = cmp.Or(res.Account, r.Caller.Account), cut(res.ARN)
		if r.Resources = append(r.Resources, res); res.Account != "" && !slices.Contains(accounts, res.Account) {
			accounts = append(accounts, res.Account)
		}
	}
	if accounts[0] == "" && len(accounts) > 1 {
		accounts = accounts[1:]
	}
	if len(accounts) > 1 {
		r.SharedID = uuid.New().String()
	}
	records := make([]Record, len(accounts))
	for i, account := range accounts {
		records[i] = r.seenBy(account)
	}
	return records
}

// seenBy returns an account's copy. The owner of one resource does not learn of another's, nor a
// caller who was refused whose it is that he asked for, or that it exists.
func (r Record) seenBy(account string) Record {
	r.ID, r.Recipient = uuid.New().String(), account
	if r.Caller.Account != "" && r.Caller.Account != account {
		r.Resources = slices.DeleteFunc(slices.Clone(r.Resources), func(res Resource) bool { return res.Account != account })
		r.Caller = Caller{Type: "AWSAccount", PrincipalID: r.Caller.PrincipalID, Account: r.Caller.Account, InvokedBy: r.Caller.InvokedBy}
	} else if r.Caller.Account == account && r.ErrorCode != "" {
		all := len(r.Resources)
		if r.Resources = withoutOwners(r.Resources, account); len(r.Resources) < all {
			r.SharedID = "" // it would tell that somebody else has a record
		}
	}
	return r
}

// withoutOwners hides whose those resources are that are not an account's. The ARN of a bucket or
// a snapshot does not tell, and stays; trails select by it.
func withoutOwners(all []Resource, account string) (shown []Resource) {
	for _, res := range all {
		switch {
		case res.Account == account:
			shown = append(shown, res)
		case !strings.Contains(res.ARN, ":"+res.Account+":"):
			shown = append(shown, Resource{Type: res.Type, ARN: res.ARN})
		}
	}
	return shown
}

// Source returns the eventSource of a service.
func Source(service string) string {
	if service == Admin {
		return Admin
	}
	return service + ".amazonaws.com"
}

func (c *Call) caller() Caller {
	switch {
	case c.Caller != nil:
		who := *c.Caller
		who.PrincipalID, who.UserName = cut(who.PrincipalID), cut(who.UserName)
		return who
	case c.Who == nil:
		return Caller{Type: Unknown, AccessKey: c.AccessKey}
	case c.Who.Service != nil:
		return Caller{Type: "AWSService", InvokedBy: c.Who.Service.Principal}
	}
	who := callerOf(c.Who)
	who.InvokedBy = c.InvokedBy
	return who
}

func cut(s string) string { return s[:min(len(s), maxText)] }
