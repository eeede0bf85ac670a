package sts

import (
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
)

const (
	eduPerson = "1.3.6.1.4.1.5923.1.1.1."
	eduOrg    = "1.3.6.1.4.1.5923.1.2.1."
	adClaims  = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/"
)

// attributeKeys has the condition keys, without "saml:", of each attribute. An OID is without "urn:oid:".
// AWS's table misprints three OIDs, so these are here in both forms.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_providers_create_saml_assertions.html#saml-attribute-mapping
var attributeKeys = map[string][]string{
	eduPerson + "1":  {"edupersonaffiliation"},
	eduPerson + "2":  {"edupersonnickname"},
	eduPerson + "3":  {"edupersonorgdn"},
	eduPerson + "4":  {"edupersonorgunitdn"},
	eduPerson + "5":  {"edupersonprimaryaffiliation"},
	eduPerson + "6":  {"edupersonprincipalname"},
	eduPerson + "7":  {"edupersonentitlement"},
	eduPerson + "8":  {"edupersonprimaryorgunitdn"},
	eduPerson + "9":  {"edupersonscopedaffiliation"},
	eduPerson + "10": {"edupersontargetedid"},
	eduPerson + "11": {"edupersonassurance"},

	eduOrg + "2": {"eduorghomepageuri"},
	eduOrg + "3": {"eduorgidentityauthnpolicyuri"},
	eduOrg + "4": {"eduorglegalname"},
	eduOrg + "5": {"eduorgsuperioruri"},
	eduOrg + "6": {"eduorgwhitepagesuri"},

	adClaims + "name":         {"name"},
	adClaims + "givenname":    {"givenname"},
	adClaims + "surname":      {"surname"},
	adClaims + "emailaddress": {"mail"},

	"http://schemas.xmlsoap.org/claims/CommonName":                            {"commonname"},
	"http://schemas.microsoft.com/ws/2008/06/identity/claims/primarygroupsid": {"uid", "primarygroupsid"},

	"2.5.4.3":                    {"cn", "commonname"},
	"2.5.4.4":                    {"surname"},
	"2.5.4.42":                   {"givenname"},
	"2.4.5.42":                   {"givenname"},
	"2.5.4.45":                   {"x500uniqueidentifier"},
	"0.9.2342.19200300.100.1.1":  {"uid"},
	"0.9.2342.19200300100.1.1":   {"uid"},
	"0.9.2342.19200300.100.1.3":  {"mail"},
	"0.9.2342.19200300100.1.3":   {"mail"},
	"0.9.2342.19200300.100.1.45": {"organizationstatus"},
}

// addAttributeKeys adds the keys of an assertion's attributes. A key that several attributes map to has
// the values of all, so that none hides another.
func addAttributeKeys(keys iam.Keys, attributes map[string][]string) {
	for name, values := range attributes {
		for _, key := range attributeKeys[strings.TrimPrefix(name, "urn:oid:")] {
			keys["saml:"+key] = append(keys["saml:"+key], values...)
		}
	}
}
