package csi

import (
	"context"
	"fmt"
	"path/filepath"

	"google.golang.org/grpc"
	kubelet "k8s.io/kubelet/pkg/apis/pluginregistration/v1"
)

// register announces the driver to the kubelet until ctx ends. It fails if the kubelet rejects the
// driver, so that the pod restarts and shows the reason.
func register(ctx context.Context, dir, socket string) error {
	listener, err := listen(filepath.Join(dir, Name+"-reg.sock"))
	if err != nil {
		return fmt.Errorf("register with the kubelet: %w", err)
	}
	running, reject := context.WithCancelCause(ctx)
	defer reject(nil)
	server := grpc.NewServer()
	kubelet.RegisterRegistrationServer(server, &registration{socket: socket, reject: reject})
	if err := serve(running, server, listener); err != nil || ctx.Err() != nil {
		return err
	}
	return context.Cause(running)
}

type registration struct {
	kubelet.UnimplementedRegistrationServer
	socket string
	reject func(error)
}

func (r *registration) GetInfo(context.Context, *kubelet.InfoRequest) (*kubelet.PluginInfo, error) {
	return &kubelet.PluginInfo{Type: kubelet.CSIPlugin, Name: Name, Endpoint: r.socket, SupportedVersions: []string{"1.0.0"}}, nil
}

func (r *registration) NotifyRegistrationStatus(_ context.Context, s *kubelet.RegistrationStatus) (*kubelet.RegistrationStatusResponse, error) {
	if !s.GetPluginRegistered() {
		r.reject(fmt.Errorf("the kubelet rejected the driver: %s", s.GetError()))
	}
	return &kubelet.RegistrationStatusResponse{}, nil
}
