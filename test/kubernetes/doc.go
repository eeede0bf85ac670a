// Package kubernetes tests the Helm chart and the CSI driver with real Kubernetes programs.
//
// Each test starts its own control plane (etcd, API server, controller manager and scheduler) and
// drives it with kubectl and helm, so that Cairn does not depend on client-go.
//
// Only TestKubelet has a kubelet, in a virtual machine. The other tests run pods as processes of
// this host.
//
// Tests that need those programs run only in `make test-all`, which sets TEST_CAIRN_ALL and installs
// them into $TEST_CAIRN_TOOLS. They need root. The test binary moves to a network namespace of its
// own, where the servers have fixed addresses, so the tests do not run in parallel.
package kubernetes
