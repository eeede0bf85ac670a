// Package operator looks after a cluster that the Helm chart runs in Kubernetes. It keeps no
// state of its own, and every step can be repeated, so it may be killed at any time.
//
// # Evictions
//
// Two PodDisruptionBudgets divide the pods by name. The budget "stoppable" has the pods that are
// ready and ok to stop, and lets one of them go. The budget "held" has all others, including pods
// that do not exist yet, and lets none go. Both let a pod go that is not ready.
//
// ok-to-stop reserves nothing, so its answers are void once a pod has been evicted. Three rules
// keep a second eviction from relying on them:
//
//   - The evicted pod uses up "stoppable" until the operator writes that budget again.
//   - An eviction changes the budget's resource version, which is read before the answers and is
//     a precondition of the write.
//   - All pods are held while a node responds whose pod is terminating or not ready.
//
// A pod that moves between the budgets is in both for a moment, and never in neither. The API
// server rejects the eviction of such a pod.
//
// While the operator is down, held pods stay held, and a stoppable pod can go only while all
// stoppable pods are ready.
//
// # Upgrades
//
// The StatefulSet replaces no pod by itself. The operator evicts outdated pods, so an upgrade and
// a drain share one budget.
//
// # Secrets
//
// The chart creates empty Secrets for the CSI driver and for Prometheus. A key is written to its
// Secret only after the cluster has accepted it.
package operator
