package daemon

import (
	"context"
	"slices"
	"time"

	"cdcd/cluster"
	"cdcd/event"
	"cdcd/internal/health/overview"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// statusWorker adds the data of the status page to a connectWorker.
type statusWorker struct {
	connectWorker
	*overview.Board
}

// Detail returns the status of a connector, with the brokers that it inherits from cdcd.yaml.
func (w statusWorker) Detail(ctx context.Context, name string) (d status.Detail, found bool) {
	d, found = w.Board.Detail(ctx, name)
	d.Setup.NodeBrokers = overview.FindNodeBrokers(d.Setup, w.settings.Config.Kafka, w.settings.Config.Pulsar)
	return d, found
}

// SetTarget sets a connector's target state, which the next page then shows.
func (w statusWorker) SetTarget(ctx context.Context, name string, t offsets.Target) error {
	defer w.Invalidate()
	return w.connectWorker.SetTarget(ctx, name, t)
}

// Restart restarts a connector, which the next page then shows.
func (w statusWorker) Restart(ctx context.Context, name string) error {
	defer w.Invalidate()
	return w.connectWorker.Restart(ctx, name)
}

// ClearMarks clears marks, which the next page then omits.
func (w statusWorker) ClearMarks(ctx context.Context, name string, r status.ClearRequest) (status.ClearResponse, error) {
	defer w.Invalidate()
	return w.connectWorker.ClearMarks(ctx, name, r)
}

// StartVerification queues verifications, which the next page then shows.
func (w statusWorker) StartVerification(ctx context.Context, name string, r status.VerifyRequest) (status.QueueResponse, error) {
	defer w.Invalidate()
	return w.connectWorker.StartVerification(ctx, name, r)
}

// ApproveRepairs queues repairs, which the next page then shows.
func (w statusWorker) ApproveRepairs(ctx context.Context, name string, r status.ApproveRequest) (status.QueueResponse, error) {
	defer w.Invalidate()
	return w.connectWorker.ApproveRepairs(ctx, name, r)
}

// boardSource implements [overview.Cluster].
type boardSource struct{ *runner }

func (s boardSource) View(ctx context.Context) cluster.View { return s.node.View(ctx) }

func (s boardSource) Activity(ctx context.Context, node, name string) (a overview.NodeActivity, err error) {
	err = requestNode(ctx, s.node, node, name, connectorRequest{Activity: true}, &a)
	return a, err
}

func (s boardSource) Verifications(ctx context.Context, node, name string) (list status.VerificationList, err error) {
	err = requestNode(ctx, s.node, node, name, connectorRequest{Verifications: true}, &list)
	return list, err
}

func (s boardSource) Histories(ctx context.Context, node string) (all map[string]overview.History, err error) {
	err = requestNode(ctx, s.node, node, "", connectorRequest{Histories: true}, &all)
	return all, err
}

func (s boardSource) Definition(name string) (d overview.Definition, revision uint64) {
	var sealed []byte
	var file string
	s.node.Read(func(state *offsets.State) {
		sealed, revision, file = state.Config(name), state.Revision(name), state.File(name).Name
	})
	props := openPublicConfig(s.key, name, sealed)
	d = overview.ParseDefinition(props, s.worker.Properties)
	d.Setup = overview.DescribeSetup(props)
	d.File, d.HasArchive = file, mayArchive(s.node, s.key, name)
	return d, revision
}

func (s boardSource) Signals(name string) (signals *event.Signals) {
	s.node.Read(func(state *offsets.State) { signals = state.Offset(name).Signals })
	return signals
}

func (s boardSource) Topics(name string) (topics []string) {
	s.node.Read(func(state *offsets.State) { topics = state.Topics(name) })
	return topics
}

// NodeReport returns the node's own part of its heartbeats.
func (r *runner) NodeReport() *status.NodeReport { return r.reporter.NodeReport(time.Now()) }

// Forget discards what this node has recorded about a deleted connector.
func (r *runner) Forget(name string) {
	r.metrics.remove(name)
	r.reporter.Forget(name)
	r.board.Forget(name)
	r.verifier.Forget(name)
}

// listProblems returns the node's problems that belong to no running connector. It may read the
// certificate files.
func (d *Daemon) listProblems() (problems []error) {
	if err := d.node.CheckCertificate(); err != nil {
		problems = append(problems, err)
	}
	if err := d.cordoned.Load(); err != nil {
		problems = append(problems, *err)
	}
	for _, f := range d.listRejectedFiles() {
		problems = append(problems, problem.Errorf(rejectionCode(f.err), "connector file %s was rejected: %w", f.file, f.err))
	}
	return problems
}

// rejectionCode ignores the codes whose remedies apply to a running connector, such as an offset reset.
func rejectionCode(err error) problem.Code {
	if code := problem.Of(err).Code; slices.Contains([]string{"file", "node", "cluster"}, code.Area()) {
		return code
	}
	return "file.rejected"
}
