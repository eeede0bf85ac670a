package client

import (
	"context"
	"encoding/json"
	"time"
)

// SearchAudit returns a page of an account's audit history, newest first.
func (c *Client) SearchAudit(ctx context.Context, q AuditQuery) (*AuditPage, error) {
	r := newRequest("GET /v1/audit").
		param("account", q.Account).param("name", q.Name).param("source", q.Source).param("user", q.User).
		param("access_key", q.AccessKey).param("resource", q.Resource).
		param("errors", q.ErrorsOnly).param("changes", q.ChangesOnly).param("limit", q.Limit).param("next", q.Next)
	for name, t := range map[string]time.Time{"since": q.Since, "until": q.Until} {
		if !t.IsZero() {
			r.param(name, t.Format(time.RFC3339Nano))
		}
	}
	return fetch[AuditPage](ctx, c, r)
}

// AuditQuery selects audit records. A zero filter matches every record.
type AuditQuery struct {
	Account     string // a name or ID; empty means the root account
	Name        string // the event name, such as "CreateBucket"
	Source      string // the event source, such as "s3.amazonaws.com"
	User        string
	AccessKey   string
	Resource    string
	ErrorsOnly  bool // only calls that failed
	ChangesOnly bool // omit read-only calls
	Since       time.Time
	Until       time.Time
	Limit       int    // records per page: 50 if zero, at most 1000
	Next        string // from the previous page
}

// AuditPage is a page of audit records.
type AuditPage struct {
	Records []AuditRecord `json:"records"`
	// Next continues the search; it is empty on the last page. Earlier pages may
	// hold fewer records than the limit, or none.
	Next string `json:"next,omitempty"`
}

// AuditRecord is an API call in the record format of AWS CloudTrail.
type AuditRecord struct {
	Version      string          `json:"eventVersion"`
	Caller       AuditCaller     `json:"userIdentity"`
	Time         time.Time       `json:"eventTime"`
	Source       string          `json:"eventSource"`
	Name         string          `json:"eventName"`
	Region       string          `json:"awsRegion"`
	Address      string          `json:"sourceIPAddress"`
	UserAgent    string          `json:"userAgent"`
	ErrorCode    string          `json:"errorCode,omitempty"`
	ErrorMessage string          `json:"errorMessage,omitempty"`
	Parameters   json.RawMessage `json:"requestParameters"`
	Response     json.RawMessage `json:"responseElements"`
	Additional   json.RawMessage `json:"additionalEventData,omitempty"`
	RequestID    string          `json:"requestID,omitempty"`
	ID           string          `json:"eventID"`
	ReadOnly     bool            `json:"readOnly"`
	Resources    []AuditResource `json:"resources,omitempty"`
	Type         string          `json:"eventType"`
	Management   bool            `json:"managementEvent"`
	Recipient    string          `json:"recipientAccountId"`
	SharedID     string          `json:"sharedEventID,omitempty"` // equal in all records of one call
	Category     string          `json:"eventCategory"`
	TLS          *AuditTLS       `json:"tlsDetails,omitempty"`
	// Omitted counts the similar calls that the gateway dropped before this one
	// because of its rate limit. CloudTrail has no such field.
	Omitted int `json:"recordsOmittedBefore,omitempty"`
}

// AuditCaller is the identity that made a call.
type AuditCaller struct {
	Type             string        `json:"type"`
	PrincipalID      string        `json:"principalId,omitempty"`
	ARN              string        `json:"arn,omitempty"`
	Account          string        `json:"accountId,omitempty"`
	AccessKey        string        `json:"accessKeyId,omitempty"`
	UserName         string        `json:"userName,omitempty"`
	IdentityProvider string        `json:"identityProvider,omitempty"`
	Session          *AuditSession `json:"sessionContext,omitempty"`
	InvokedBy        string        `json:"invokedBy,omitempty"`
}

// AuditSession is the origin of a caller's temporary credentials.
type AuditSession struct {
	Issuer         *AuditCaller           `json:"sessionIssuer,omitempty"`
	Federation     *AuditFederation       `json:"webIdFederationData,omitempty"`
	Attributes     AuditSessionAttributes `json:"attributes"`
	SourceIdentity string                 `json:"sourceIdentity,omitempty"`
}

// AuditSessionAttributes describes how a session was created.
type AuditSessionAttributes struct {
	Created time.Time `json:"creationDate"`
	MFA     bool      `json:"mfaAuthenticated,string"`
}

// AuditFederation names the identity provider of a federated session.
type AuditFederation struct {
	Provider string `json:"federatedProvider"`
}

// AuditResource is a resource that a call accessed.
type AuditResource struct {
	Account string `json:"accountId,omitempty"`
	Type    string `json:"type,omitempty"`
	ARN     string `json:"ARN,omitempty"`
}

// AuditTLS describes the connection of a call.
type AuditTLS struct {
	Version string `json:"tlsVersion"`
	Cipher  string `json:"cipherSuite"`
	Host    string `json:"clientProvidedHostHeader,omitempty"`
}
