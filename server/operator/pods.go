package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/kube"
)

// askTimeout bounds the questions of one round to the cluster.
const askTimeout = 15 * time.Second

// errBudgetChanged voids a round, because a pod may have been evicted during it.
var errBudgetChanged = errors.New("the disruption budget changed")

// podManager keeps the budgets and upgrades the pods of one StatefulSet.
type podManager struct {
	kubernetes *kube.Client
	cairn      *client.Client
	log        *slog.Logger
	name       string

	reported map[string]string // the last detail that was logged, by message
}

// round repeats a void attempt at once, because it may have left pods in both budgets.
func (m *podManager) round(ctx context.Context) error {
	for {
		if err := m.attempt(ctx); !errors.Is(err, errBudgetChanged) {
			return err
		}
	}
}

// attempt reads the budget before the pods, and the pods before the cluster's answers. An eviction
// that the answers miss therefore shows in the pods, or in the budget's version.
func (m *podManager) attempt(ctx context.Context) error {
	stoppable, err := m.kubernetes.Budget(ctx, m.name+stoppableSuffix)
	if err != nil {
		return err
	}
	set, err := m.kubernetes.StatefulSet(ctx, m.name)
	if err != nil {
		return err
	}
	pods, err := m.listPods(ctx, set, stoppable)
	if err != nil {
		return err
	}
	unanswered := m.askCluster(ctx, pods)
	if unanswered != nil {
		unanswered = fmt.Errorf("all pods are held until the cluster responds: %w", unanswered)
	}
	if err := m.writeBudgets(ctx, set, stoppable, stoppablePods(pods)); err != nil {
		return err
	}
	for _, p := range pods {
		m.report("pod "+p.name+" is not ok to stop", "reason", p.reason)
	}
	return errors.Join(unanswered, m.upgrade(ctx, set, pods))
}

// listPods returns the pods in the order of their ordinals.
func (m *podManager) listPods(ctx context.Context, set *kube.StatefulSet, stoppable *kube.Budget) (pods []pod, err error) {
	list, err := m.kubernetes.Pods(ctx, set.Spec.Selector.Labels)
	for _, p := range list {
		_, evicted := stoppable.Status.Disrupted[p.Metadata.Name]
		pods = append(pods, pod{
			name: p.Metadata.Name, uid: p.Metadata.UID, ready: kube.Ready(p.Status.Conditions),
			leaving:  evicted || p.Metadata.DeletionTimestamp != "",
			outdated: p.Metadata.Labels[kube.RevisionLabel] != set.Status.UpdateRevision,
		})
	}
	slices.SortFunc(pods, func(a, b pod) int { return cmp.Or(len(a.name)-len(b.name), strings.Compare(a.name, b.name)) })
	return pods, err
}

// askCluster fills in the cluster's view of the pods. After an error, none is ok to stop.
func (m *podManager) askCluster(ctx context.Context, pods []pod) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	status, err := m.cairn.Status(ctx)
	if err != nil {
		return err
	}
	up := map[string]bool{}
	for _, z := range status.Zones {
		for _, n := range z.Nodes {
			up[n.Name] = n.Reachable
		}
	}
	var calls sync.WaitGroup // each call waits for the nodes that are silent
	for i := range pods {
		p := &pods[i]
		p.up = up[p.name]
		if !p.up {
			p.reason = "its node does not respond"
			continue
		}
		calls.Go(func() {
			if check, err := m.cairn.OKToStop(ctx, p.name); err != nil {
				p.reason = err.Error()
			} else {
				p.okToStop, p.reason = check.OK, strings.Join(check.Reasons, "; ")
			}
		})
	}
	calls.Wait()
	return nil
}

// writeBudgets makes the named pods the stoppable ones. seen is that budget at the round's start.
func (m *podManager) writeBudgets(ctx context.Context, set *kube.StatefulSet, seen *kube.Budget, names []string) error {
	held, err := m.kubernetes.Budget(ctx, m.name+heldSuffix)
	if err != nil {
		return err
	}
	// The precondition below would notice a change too, but only with some pods in both budgets.
	stoppable, err := m.kubernetes.Budget(ctx, m.name+stoppableSuffix)
	if err != nil {
		return err
	}
	if len(names) > 0 && stoppable.Metadata.ResourceVersion != seen.Metadata.ResourceVersion {
		return errBudgetChanged
	}
	for _, c := range budgetChanges(set.Spec.Selector.Labels, held.Spec, stoppable.Spec, names) {
		version := ""
		if c.grants {
			version = seen.Metadata.ResourceVersion
		}
		if err := m.kubernetes.SetBudget(ctx, m.name+c.suffix, version, c.spec); kube.HasCode(err, http.StatusConflict) {
			return errBudgetChanged
		} else if err != nil {
			return err
		}
	}
	m.report("one of these pods may be evicted", "pods", cmp.Or(strings.Join(names, " "), noPod))
	return nil
}

func (m *podManager) upgrade(ctx context.Context, set *kube.StatefulSet, pods []pod) error {
	if set.Status.ObservedGeneration != set.Metadata.Generation { // the update revision is not known yet
		return nil
	}
	next, waiting := nextToReplace(pods, set.Spec.Replicas)
	m.report("the upgrade waits", "reason", waiting)
	if next == nil {
		return nil
	}
	switch err := m.kubernetes.Evict(ctx, next.name, next.uid); {
	case kube.HasCode(err, http.StatusTooManyRequests): // the budget is used up, or was only just written
		return nil
	case err != nil:
		return fmt.Errorf("evict the outdated pod %s: %w", next.name, err)
	}
	m.log.Info("evicted an outdated pod", "pod", next.name)
	return nil
}

// report logs a message if its detail has changed and is not empty.
func (m *podManager) report(message, key, detail string) {
	if detail != "" && detail != m.reported[message] {
		m.log.Info(message, key, detail)
	}
	m.reported[message] = detail
}
