package iam_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

// largePolicy returns one of 20 KB. Every statement is about the action, and one in four about the
// resource too, so that its condition is asked. Only the last allows.
func largePolicy(principal string) []string {
	var statements []string
	for i := 0; len(strings.Join(statements, ",")) < 20_000; i++ {
		resource := fmt.Sprintf("team-%d/*", i)
		if i%4 == 0 {
			resource = "*/reports/*.csv"
		}
		statements = append(statements, fmt.Sprintf(`{"Effect":"Allow",%s"Action":["s3:PutObject","s3:Get*"],`+
			`"Resource":"arn:aws:s3:::bucket/%s","Condition":{"IpAddress":{"aws:SourceIp":"10.%d.0.0/16"}}}`, principal, resource, i))
	}
	return append(statements, `{"Effect":"Allow",`+principal+`"Action":"s3:GetObject","Resource":"*"}`)
}

// BenchmarkDecide is a whole decision by a policy of 20 KB. The budget is 20 µs.
func BenchmarkDecide(b *testing.B) {
	w := world(b)
	r := iam.Request{Action: "s3:GetObject", Resource: "arn:aws:s3:::bucket/team-x/reports/2030/01.csv", Origin: &iam.Origin{Address: "192.0.2.1"}}
	run := func(name string, who *iam.Identity, r iam.Request) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if !who.Decide(&r).Allowed() {
					b.Fatal("denied")
				}
			}
		})
	}
	own := `{"Version":"2012-10-17","Statement":[` + strings.Join(largePolicy(""), ",") + `]}`
	run("identity", w.Identity(w.User("a", iamtest.Inline(own))), r)
	r.Policy = resourcePolicy(w, largePolicy(`"Principal":"*",`)...)
	run("resource", w.Identity(w.User("a", iamtest.Inline())), r)
}

// BenchmarkAuthenticate is what a request pays to learn who its caller is and what he may.
func BenchmarkAuthenticate(b *testing.B) {
	w := world(b)
	p := iam.Permissions{Attached: []string{w.Managed("a", iamtest.All)}}
	for name, c := range map[string]iamtest.Caller{"root": w.Root("a"), "user": w.User("a", p), "session": w.Session(w.Role("a", "", p), iam.Session{})} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				w.Identity(c)
			}
		})
	}
}
