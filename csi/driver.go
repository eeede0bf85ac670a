package csi

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cairn-storage/cairn/client"
)

// Name is the driver's name in StorageClasses and PersistentVolumes.
const Name = "csi.cairn-storage.github.io"

// Config configures the driver.
type Config struct {
	Socket     string // the path to listen on
	Version    string
	API        *client.Client
	Logger     *slog.Logger
	Controller bool        // whether to serve the controller service
	Node       *NodeConfig // nil: the node service is not served
}

// NodeConfig configures the node service. It keeps its files beside the socket.
type NodeConfig struct {
	ID   string
	Zone string // empty if it is unknown
	// Key maps volumes and mounts filesystems. Running mounts switch to it when the driver starts.
	Key client.Credentials
	// S3 is the default endpoint of buckets. Empty means port 9000 of the admin API's host.
	S3     string
	FSType string // of a block volume whose capability names none
	// Host makes commands run in the namespaces of process 1, and outside the driver's cgroup.
	Host bool
	// RegistrationDir is where the kubelet looks for plugins. Empty: the driver does not register.
	RegistrationDir string
	// Lost reports whether an operator has declared that a node is out of service. It may be nil.
	Lost func(ctx context.Context, node string) bool
}

// Serve runs the driver until ctx ends. It calls ready once it listens. Mounts and devices stay.
func Serve(ctx context.Context, cfg Config, ready func()) error {
	tasks, ctx := errgroup.WithContext(ctx)
	calls := &calls{life: ctx, log: cfg.Logger, running: map[string]chan struct{}{}}
	server := grpc.NewServer(grpc.UnaryInterceptor(calls.intercept))
	spec.RegisterIdentityServer(server, &identity{version: cfg.Version})
	if cfg.Controller {
		spec.RegisterControllerServer(server, newController(cfg.API))
	}
	if err := os.MkdirAll(filepath.Dir(cfg.Socket), 0o750); err != nil {
		return err
	}
	if conn, err := net.Dial("unix", cfg.Socket); err == nil {
		conn.Close()
		return fmt.Errorf("another driver listens on %s; stop it first", cfg.Socket)
	}
	var n *node
	if cfg.Node != nil {
		var err error
		n, err = newNode(cfg)
		if err != nil {
			return err
		}
		spec.RegisterNodeServer(server, n)
	}
	listener, err := listen(cfg.Socket)
	if err != nil {
		return err
	}
	tasks.Go(func() error { return serve(ctx, server, listener) })
	if n != nil {
		tasks.Go(func() error { return n.certificate.keepFresh(ctx, cfg.Logger) })
		if dir := cfg.Node.RegistrationDir; dir != "" {
			tasks.Go(func() error { return register(ctx, dir, cfg.Socket) })
		}
	}
	ready()
	return tasks.Wait()
}

// listen replaces the socket that a crashed driver has left.
func listen(path string) (net.Listener, error) {
	info, err := os.Lstat(path)
	if err == nil && info.Mode().Type() == fs.ModeSocket {
		err = os.Remove(path)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return net.Listen("unix", path)
}

func serve(ctx context.Context, server *grpc.Server, listener net.Listener) error {
	defer context.AfterFunc(ctx, server.Stop)()
	if err := server.Serve(listener); ctx.Err() == nil {
		return err
	}
	return nil
}

type identity struct {
	spec.UnimplementedIdentityServer
	version string
}

func (i *identity) GetPluginInfo(context.Context, *spec.GetPluginInfoRequest) (*spec.GetPluginInfoResponse, error) {
	return &spec.GetPluginInfoResponse{Name: Name, VendorVersion: i.version}, nil
}

func (*identity) GetPluginCapabilities(context.Context, *spec.GetPluginCapabilitiesRequest) (*spec.GetPluginCapabilitiesResponse, error) {
	service := func(t spec.PluginCapability_Service_Type) *spec.PluginCapability {
		return &spec.PluginCapability{Type: &spec.PluginCapability_Service_{Service: &spec.PluginCapability_Service{Type: t}}}
	}
	online := &spec.PluginCapability_VolumeExpansion{Type: spec.PluginCapability_VolumeExpansion_ONLINE}
	return &spec.GetPluginCapabilitiesResponse{Capabilities: []*spec.PluginCapability{
		service(spec.PluginCapability_Service_CONTROLLER_SERVICE),
		{Type: &spec.PluginCapability_VolumeExpansion_{VolumeExpansion: online}},
	}}, nil
}

// Probe does not ask the cluster: restarting the driver would not cure an outage.
func (*identity) Probe(context.Context, *spec.ProbeRequest) (*spec.ProbeResponse, error) {
	return &spec.ProbeResponse{Ready: wrapperspb.Bool(true)}, nil
}
