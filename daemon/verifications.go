package daemon

import (
	"context"
	"fmt"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/internal/health/status"
	"cdcd/internal/verify"
	"cdcd/internal/verify/auto"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/sink/kafka"
)

// Verifications returns the results and the progress of a connector's verifications. It returns
// [offsets.ErrLevel] until the cluster is finalized.
func (a Admin) Verifications(ctx context.Context, name string) (list status.VerificationList, err error) {
	err = a.requestVerifications(ctx, name, connectorRequest{Verifications: true}, &list)
	return list, err
}

// StartVerification durably queues verifications. The connector must be running. Its errors are
// [offsets.ErrInvalid], [offsets.ErrLevel] and those of [Admin.Repair].
func (a Admin) StartVerification(ctx context.Context, name string, r status.VerifyRequest) (response status.QueueResponse, err error) {
	if err := r.Validate(); err != nil {
		return response, fmt.Errorf("%w: %w", offsets.ErrInvalid, err)
	}
	err = a.requestVerifications(ctx, name, connectorRequest{Verify: &r}, &response)
	return response, err
}

// ApproveRepairs is like [Admin.StartVerification] for repairs that wait for an operator.
func (a Admin) ApproveRepairs(ctx context.Context, name string, r status.ApproveRequest) (response status.QueueResponse, err error) {
	if err := r.Validate(); err != nil {
		return response, fmt.Errorf("%w: %w", offsets.ErrInvalid, err)
	}
	err = a.requestVerifications(ctx, name, connectorRequest{Approve: &r}, &response)
	return response, err
}

// requestVerifications sends a request to the connector's owner. Without an owner, the leader lists the
// stored results.
func (a Admin) requestVerifications(ctx context.Context, name string, r connectorRequest, response any) error {
	v, err := a.cluster.LeaderView(ctx)
	if err != nil {
		return wrapUnavailable(err)
	}
	switch c, known := v.Connectors[name]; {
	case !known:
		return fmt.Errorf("%w: %s", offsets.ErrUnknownConnector, name)
	case v.Level < offsets.Level4:
		return fmt.Errorf("%w: the daemon verifies topics only after cdcd cluster finalize; until then, run cdcd verify", offsets.ErrLevel)
	case !r.Verifications && c.Target != offsets.Running.String():
		return &translatedError{fmt.Errorf("connector %s is %s; resume it first", name, c.Target), [2]error{cluster.ErrNotStreaming, incremental.ErrNotStreaming}}
	case r.Verifications && c.Node == "":
		return wrapUnavailable(requestNode(ctx, a.cluster, v.Node, name, r, response))
	}
	return wrapUnavailable(a.sendRequest(ctx, name, r, response))
}

func (r *runner) serveVerifications(ctx context.Context, name string, request connectorRequest) (any, error) {
	s := r.manager.Verifications(name)
	switch {
	case request.Verifications:
		if list, ok := s.List(); ok {
			return list, nil
		}
		stored, err := r.node.Store(name, 0).LoadMarks(ctx)
		return auto.ListStored(name, &stored), err
	case s == nil:
		return nil, incremental.ErrNotStreaming
	case request.Verify != nil:
		return s.Request(ctx, *request.Verify)
	}
	return s.Approve(ctx, *request.Approve)
}

func newVerifier(cfg Config, brokers kafka.Config, listWriters func() repair.Writers) *auto.Node {
	dir, maxBytes := cfg.workDir()
	commandDir, _ := verify.DefaultWorkDir(cfg.Cluster.Name) // the user may have no cache directory
	return auto.NewNode(auto.NodeConfig{
		WorkDir: dir, CommandDir: commandDir, MaxBytes: maxBytes, ListWriters: listWriters,
		Kafka: func(c *config.Config) kafka.Config {
			return c.KafkaTarget(brokers, cfg.Cluster.Name, nil).Config
		},
	})
}
