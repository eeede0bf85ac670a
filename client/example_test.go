package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/cairn-storage/cairn/client"
)

// This example reads the health of the cluster that `cairn dev` runs in ./cairn-data.
func Example() {
	info, err := client.ReadServerInfo("cairn-data")
	if err != nil {
		log.Fatal(err)
	}
	c, err := client.New(client.Config{Address: info.URL, Token: info.Token})
	if err != nil {
		log.Fatal(err)
	}
	status, err := c.Status(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(status.Verdict, status.Summary)
	for _, condition := range status.Conditions {
		fmt.Println(condition.Severity, condition.Message, condition.Remedy)
	}
}

// This example creates a volume unless it exists already.
func ExampleClient_CreateVolume() {
	c, err := client.New(client.Config{Address: "127.0.0.1:9001", Token: os.Getenv("CAIRN_ADMIN_TOKEN")})
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	volume, err := c.CreateVolume(ctx, client.CreateVolumeRequest{Name: "db", SizeGiB: 100, Encrypted: true})
	if client.IsKind(err, client.KindExists) {
		volume, err = c.GetVolume(ctx, "db")
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(volume.ID, volume.NBD)
}

// This example lists the calls of the last day that failed.
func ExampleClient_SearchAudit() {
	c, err := client.New(client.Config{Address: "127.0.0.1:9001", Token: os.Getenv("CAIRN_ADMIN_TOKEN")})
	if err != nil {
		log.Fatal(err)
	}
	query := client.AuditQuery{Account: "acme", ErrorsOnly: true, Since: time.Now().Add(-24 * time.Hour)}
	for {
		page, err := c.SearchAudit(context.Background(), query)
		if err != nil {
			log.Fatal(err)
		}
		for _, r := range page.Records {
			fmt.Println(r.Time, r.Name, r.ErrorCode)
		}
		query.Next = page.Next
		if query.Next == "" {
			break
		}
	}
}

// This example writes a metadata backup to a local directory.
func ExampleClient_Backup() {
	c, err := client.New(client.Config{Address: "127.0.0.1:9001", Token: os.Getenv("CAIRN_ADMIN_TOKEN")})
	if err != nil {
		log.Fatal(err)
	}
	manifest, err := c.Backup(context.Background(), func(o client.BackupObject) error {
		path := filepath.Join("backups", o.Name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		return os.WriteFile(path, o.Data, 0o600)
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("wrote", manifest.ID)
}

func ExampleError() {
	_, err := client.New(client.Config{Address: "ftp://localhost"})
	var e *client.Error
	if errors.As(err, &e) {
		fmt.Println(e.Kind)
		fmt.Println(e.Hint)
	}
	// Output:
	// invalid
	// use host:port, http://host:port or https://host:port
}
