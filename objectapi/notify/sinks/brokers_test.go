package sinks_test

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/paho"
	"github.com/nats-io/nats.go"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/cairn-storage/cairn/objectapi/targets"
)

// Whatever the protocol, a peer that takes the connection and says nothing acknowledges nothing.
func TestSilenceEndsWithTheContext(t *testing.T) {
	for kind, url := range map[targets.Kind]string{
		targets.Webhook: "http://%s", targets.SQS: "http://%s/1/q", targets.Kafka: "kafka://%s/t", targets.NATS: "nats://%s/s",
		targets.AMQP: "amqp://%s?routing_key=k", targets.Redis: "redis://%s?key=k", targets.MQTT: "mqtt://%s/t",
	} {
		ctx, cancel := context.WithCancel(t.Context())
		address := serve(t, nil, func(conn net.Conn) {
			if kind != targets.NATS { // whose server speaks first
				_, _ = conn.Read(make([]byte, 1))
			}
			cancel()
			_, _ = io.Copy(io.Discard, conn)
		})
		batch, _ := messages(0, 1)
		err := send(ctx, target(t, targets.Spec{Kind: kind, URL: fmt.Sprintf(url, address)}, "127.0.0.1"), batch)
		require.ErrorIs(t, err, context.Canceled, kind)
	}
}

func TestRedis(t *testing.T) {
	t.Parallel()
	dir := shortDir(t)
	socket := filepath.Join(dir, "socket")
	start(t, "redis-server", write(t, dir, "conf", fmt.Sprintf("port 0\nunixsocket %s\ndir %s\nuser alice on >planted-password ~* +@all\n", socket, dir)))
	address, ca := front(t, socket)
	c := redis.NewClient(&redis.Options{Network: "unix", Addr: socket, DB: 2})
	defer c.Close()
	spec := func(query string) targets.Spec {
		return targets.Spec{Kind: targets.Redis, URL: "rediss://" + address + "/2?" + query, Secrets: login, CA: ca}
	}
	conforms(t, spec("key=stream"), func(int) (bodies []string) {
		for _, e := range c.XRange(t.Context(), "stream", "-", "+").Val() {
			bodies = append(bodies, e.Values["event"].(string))
		}
		return bodies
	})
	conforms(t, spec("key=list&type=list"), func(int) []string { return c.LRange(t.Context(), "list", 0, -1).Val() })
	require.ErrorContains(t, sendOne(t, spec("key=list")), "WRONGTYPE")
}

func TestMQTT(t *testing.T) {
	t.Parallel()
	dir := shortDir(t)
	me, err := user.Current()
	require.NoError(t, err)
	socket, passwords := filepath.Join(dir, "socket"), write(t, dir, "passwords", "alice:planted-password\n")
	require.NoError(t, exec.Command(program(t, "mosquitto_passwd"), "-U", passwords).Run())
	start(t, "mosquitto", "-c", write(t, dir, "conf", fmt.Sprintf("user %s\nlistener 0 %s\npassword_file %s\nacl_file %s\n",
		me.Username, socket, passwords, write(t, dir, "acl", "user alice\ntopic s3/#\n"))))
	address, ca := front(t, socket)

	conn, err := net.Dial("unix", socket)
	require.NoError(t, err)
	defer conn.Close()
	got := make(chan string, 1000)
	c := paho.NewClient(paho.ClientConfig{Conn: conn, PacketTimeout: patience, OnPublishReceived: []func(paho.PublishReceived) (bool, error){
		func(p paho.PublishReceived) (bool, error) { got <- string(p.Packet.Payload); return true, nil },
	}})
	_, err = c.Connect(t.Context(), &paho.Connect{
		ClientID: "reader", Username: "alice", UsernameFlag: true, Password: []byte("planted-password"), PasswordFlag: true,
	})
	require.NoError(t, err)
	_, err = c.Subscribe(t.Context(), &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: "s3/events"}}})
	require.NoError(t, err)

	spec := targets.Spec{Kind: targets.MQTT, URL: "mqtts://" + address + "/s3/events", Secrets: login, CA: ca}
	conforms(t, spec, func(n int) []string { return take(t, n, got) })
	spec.URL = "mqtts://" + address + "/forbidden"
	require.ErrorContains(t, sendOne(t, spec), "not authorized")
}

// startNATS returns the address of a server with TLS and JetStream, and a client of it.
func startNATS(t *testing.T) (address, ca string, c *nats.Conn) {
	dir := t.TempDir()
	cert, ca := certificate()
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	require.NoError(t, err)
	certFile := write(t, dir, "cert", ca)
	start(t, "nats-server", "-c", write(t, dir, "conf", fmt.Sprintf(`listen: "127.0.0.1:-1"
		ports_file_dir: %q
		jetstream {store_dir: %[1]q}
		tls {cert_file: %q, key_file: %q, timeout: 120}
		authorization {timeout: 120, users: [{user: alice, password: planted-password, permissions: {publish: {deny: forbidden}}}]}`,
		dir, certFile, write(t, dir, "key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))))))
	var ports struct{ NATS []string }
	require.Eventually(t, func() bool {
		files, _ := filepath.Glob(filepath.Join(dir, "*.ports"))
		b, _ := os.ReadFile(strings.Join(files, ""))
		return json.Unmarshal(b, &ports) == nil
	}, patience, 10*time.Millisecond)
	c, err = nats.Connect(ports.NATS[0], nats.UserInfo("alice", "planted-password"), nats.RootCAs(certFile), nats.Timeout(patience))
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return strings.TrimPrefix(ports.NATS[0], "tls://"), ca, c
}

func TestNATS(t *testing.T) {
	t.Parallel()
	address, ca, c := startNATS(t)
	spec := func(rest string) targets.Spec {
		return targets.Spec{Kind: targets.NATS, URL: "natss://" + address + rest, Secrets: login, CA: ca}
	}
	got := make(chan string, 1000)
	_, err := c.Subscribe("s3.core", func(m *nats.Msg) { got <- string(m.Data) })
	require.NoError(t, err)
	require.NoError(t, c.FlushTimeout(patience))
	conforms(t, spec("/s3.core"), func(n int) []string { return take(t, n, got) })
	require.ErrorContains(t, sendOne(t, spec("/forbidden")), "Permissions Violation")

	stored := spec("/s3.stored?jetstream=true")
	require.ErrorContains(t, sendOne(t, stored), "no stream")
	js, err := c.JetStream(nats.MaxWait(patience))
	require.NoError(t, err)
	_, err = js.AddStream(&nats.StreamConfig{Name: "events", Subjects: []string{"s3.stored"}, Storage: nats.MemoryStorage, Duplicates: time.Hour})
	require.NoError(t, err)
	require.NoError(t, sendOne(t, stored), "the stream knows it by its id when it comes again")
	conforms(t, stored, func(n int) (bodies []string) {
		for seq := range n {
			m, err := js.GetMsg("events", uint64(seq+1))
			require.NoError(t, err)
			bodies = append(bodies, string(m.Data))
		}
		return bodies
	})
}

func TestKafka(t *testing.T) {
	t.Parallel()
	config, ca := serverTLS()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(2), kfake.SeedTopics(1, "events"), kfake.TLS(config),
		kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-256", "alice", "planted-password"))
	require.NoError(t, err)
	defer cluster.Close()
	address := cluster.ListenAddrs()[0]
	spec := targets.Spec{Kind: targets.Kafka, URL: "kafkas://" + address + "/events?sasl=scram-sha-256", Secrets: login, CA: ca}
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics("events"), kgo.DialTLSConfig(target(t, spec).TLS()),
		kgo.SASL(scram.Auth{User: "alice", Pass: "planted-password"}.AsSha256Mechanism()))
	require.NoError(t, err)
	defer c.Close()
	conforms(t, spec, func(n int) (bodies []string) {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		for len(bodies) < n {
			fetched := c.PollFetches(ctx)
			require.NoError(t, fetched.Err())
			fetched.EachRecord(func(r *kgo.Record) {
				require.Equal(t, `{"n":`+strings.TrimPrefix(string(r.Key), "b/k")+"}", string(r.Value))
				bodies = append(bodies, string(r.Value))
			})
		}
		return bodies
	})
	spec.URL = strings.Replace(spec.URL, "events", "absent", 1)
	require.ErrorContains(t, sendOne(t, spec), "UNKNOWN_TOPIC")
}
