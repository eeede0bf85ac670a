package oidc

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"
)

// Strings returns a claim that is a string or a list of them; nil if it is absent.
func (c *Claims) Strings(name string) ([]string, error) {
	var list jwt.Audience // which is read from either
	if raw, ok := c.payload[name]; ok && string(raw) != "null" && json.Unmarshal(raw, &list) != nil {
		return nil, invalid("its claim " + name + " is neither a string nor a list of strings")
	}
	return list, nil
}

// Email returns the subject's address, unless the issuer says that it has not verified it.
func (c *Claims) Email() []string {
	if strings.Trim(string(c.payload["email_verified"]), `"`) == "false" {
		return nil
	}
	email, _ := c.Strings("email") // what is no string is no address
	return email
}

const tagsClaim = "https://aws.amazon.com/tags"

// Tags returns the session tags that the issuer gives, in AWS's nested or flattened form, and
// the keys of those that are transitive.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/id_session-tags.html
func (c *Claims) Tags() (tags map[string][]string, transitive []string, err error) {
	var nested struct {
		Tags       map[string]jwt.Audience `json:"principal_tags"`
		Transitive []string                `json:"transitive_tag_keys"`
	}
	if raw, ok := c.payload[tagsClaim]; ok && json.Unmarshal(raw, &nested) != nil {
		return nil, nil, invalid("its claim " + tagsClaim + " cannot be read")
	}
	tags = map[string][]string{}
	for key, values := range nested.Tags {
		tags[key] = values
	}
	for name := range c.payload {
		if key, ok := strings.CutPrefix(name, tagsClaim+"/principal_tags/"); ok {
			values, err := c.Strings(name)
			if err != nil {
				return nil, nil, err
			}
			tags[key] = append(tags[key], values...)
		}
	}
	transitive, err = c.Strings(tagsClaim + "/transitive_tag_keys")
	return tags, append(transitive, nested.Transitive...), err
}

// All returns the values of every claim as text, by its name in lower case. A list has a value for each
// element. An object has the names of its members as values, and each member is a claim OBJECT.MEMBER.
func (c *Claims) All() (map[string][]string, error) {
	all := map[string][]string{}
	for name, raw := range c.payload {
		var value any
		d := json.NewDecoder(bytes.NewReader(raw))
		d.UseNumber()
		err := d.Decode(&value)
		if err != nil {
			return nil, invalid("its claims cannot be read")
		}
		flatten(all, strings.ToLower(name), value)
	}
	return all, nil
}

func flatten(all map[string][]string, name string, value any) {
	switch value := value.(type) {
	case nil:
	case []any:
		for _, element := range value {
			flatten(all, name, element)
		}
	case map[string]any:
		for member, inner := range value {
			all[name] = append(all[name], member)
			flatten(all, name+"."+strings.ToLower(member), inner)
		}
	default:
		all[name] = append(all[name], fmt.Sprint(value))
	}
}
