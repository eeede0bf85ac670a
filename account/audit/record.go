package audit

import (
	"encoding/json"
	"time"
)

// The categories of events.
const (
	Management = "Management"
	Data       = "Data"
)

// Record is a call as one account sees it (CT-1). It is stored and delivered as JSON.
// Source: https://docs.aws.amazon.com/awscloudtrail/latest/userguide/cloudtrail-event-reference-record-contents.html
type Record struct {
	Version      string          `json:"eventVersion"`
	Caller       Caller          `json:"userIdentity"`
	Time         time.Time       `json:"eventTime"` // in whole seconds
	Source       string          `json:"eventSource"`
	Name         string          `json:"eventName"`
	Region       string          `json:"awsRegion"`
	Address      string          `json:"sourceIPAddress"`
	Agent        string          `json:"userAgent"`
	ErrorCode    string          `json:"errorCode,omitempty"`
	ErrorMessage string          `json:"errorMessage,omitempty"`
	Parameters   json.RawMessage `json:"requestParameters"`
	Response     json.RawMessage `json:"responseElements"`
	Additional   json.RawMessage `json:"additionalEventData,omitempty"`
	RequestID    string          `json:"requestID,omitempty"`
	ID           string          `json:"eventID"`
	ReadOnly     bool            `json:"readOnly"`
	Resources    []Resource      `json:"resources,omitempty"`
	Type         string          `json:"eventType"`
	Management   bool            `json:"managementEvent"`
	Recipient    string          `json:"recipientAccountId"`
	SharedID     string          `json:"sharedEventID,omitempty"` // the same in the records of one call
	Category     string          `json:"eventCategory"`
	TLS          *TLS            `json:"tlsDetails,omitempty"`

	// Omitted is not AWS's. It counts the calls of this kind that the gateway has left out
	// since the last one that it recorded, because they came in a flood.
	Omitted int `json:"recordsOmittedBefore,omitempty"`
}

// Caller is who made a call.
// Source: https://docs.aws.amazon.com/awscloudtrail/latest/userguide/cloudtrail-event-reference-user-identity.html
type Caller struct {
	Type             string   `json:"type"`
	PrincipalID      string   `json:"principalId,omitempty"`
	ARN              string   `json:"arn,omitempty"`
	Account          string   `json:"accountId,omitempty"`
	AccessKey        string   `json:"accessKeyId,omitempty"`
	UserName         string   `json:"userName,omitempty"`
	IdentityProvider string   `json:"identityProvider,omitempty"`
	Session          *Session `json:"sessionContext,omitempty"`
	InvokedBy        string   `json:"invokedBy,omitempty"`
}

// Unknown is the type of a caller who has not proved who it is.
const Unknown = "Unknown"

// Session tells where temporary credentials come from.
type Session struct {
	Issuer     *Caller     `json:"sessionIssuer,omitempty"`
	Federation *Federation `json:"webIdFederationData,omitempty"`
	Attributes struct {
		Created time.Time `json:"creationDate"`
		MFA     bool      `json:"mfaAuthenticated,string"`
	} `json:"attributes"`
	SourceIdentity string `json:"sourceIdentity,omitempty"`
}

// Federation names who has vouched for the holder of a session.
type Federation struct {
	Provider string `json:"federatedProvider"`
}

// Resource is something that a call is about.
type Resource struct {
	Account string `json:"accountId,omitempty"`
	Type    string `json:"type,omitempty"`
	ARN     string `json:"ARN,omitempty"`
}

// TLS describes the connection of a call.
type TLS struct {
	Version string `json:"tlsVersion"`
	Cipher  string `json:"cipherSuite"`
	Host    string `json:"clientProvidedHostHeader,omitempty"`
}
