package sinks

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/redis/go-redis/v9/maintnotifications"

	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// The library would print what it also returns.
func init() { logging.Disable() }

// redisSink appends to a stream, as entries with the fields id, key and event, or to a list.
// How durable an answered command is, the server's settings decide.
type redisSink struct {
	conn   net.Conn
	client *redis.Client
	key    string
	list   bool
}

func openRedis(ctx context.Context, t *targets.Target) (notify.Sink, error) {
	conn, err := dial(ctx, t, t.HostPort())
	if err != nil {
		return nil, err
	}
	db, _ := strconv.Atoi(path(t)) // digits, or nothing for 0
	var used atomic.Bool
	s := &redisSink{conn: conn, key: t.Option("key"), list: t.Option("type") == "list"}
	s.client = redis.NewClient(&redis.Options{
		Addr: t.HostPort(), DB: db, Username: t.Secret(targets.User), Password: t.Secret(targets.Password),
		Dialer: func(context.Context, string, string) (net.Conn, error) {
			if used.Swap(true) {
				return nil, errors.New("the connection is lost")
			}
			return conn, nil
		},
		Protocol: 2, PoolSize: 1, PipelinePoolSize: -1, MaxRetries: -1, DialerRetries: 1, ReadTimeout: -1, WriteTimeout: -1,
		DisableIdentity: true, MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	})
	return s, nil
}

func (s *redisSink) Send(ctx context.Context, batch []notify.Message) error {
	p := s.client.Pipeline()
	for _, m := range batch {
		if s.list {
			p.RPush(ctx, s.key, m.Body)
		} else {
			p.XAdd(ctx, &redis.XAddArgs{Stream: s.key, Values: []any{"id", m.ID, "key", m.Key, "event", m.Body}})
		}
	}
	return during(ctx, s.conn, func() error {
		_, err := p.Exec(ctx)
		return err
	})
}

func (s *redisSink) Close() { goodbye(s.conn, s.client.Close) }
