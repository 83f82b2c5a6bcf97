package verify

import (
	"context"
	"time"

	"cdcd/connector/config"
	"cdcd/internal/base/throttle"
	"cdcd/internal/health/status"
	"cdcd/internal/verify/repair"
	"cdcd/internal/verify/topic"
	"cdcd/schema"
)

// Options configures the verification of one connector.
type Options struct {
	// Config is the connector's configuration, with the Format that it currently uses.
	Config *config.Config
	// Identity includes the result of [IdentifyConfig]. A run resumes only if it is unchanged.
	Identity string
	Daemon   Daemon
	Topics   *topic.Client
	// Tables contains names in the form database.table. If it is empty, all tables are compared.
	Tables []string
	// Marked selects only the outputs that have a mark. If a mark's cause can lose rows, a repair then
	// also publishes the rows that the configuration may have omitted.
	Marked bool
	// Unverified selects only the unverified outputs that have no mark.
	Unverified bool
	// DeleteExtra makes a repair delete every key without a row, even if the configuration retains it or
	// permits no other repair.
	DeleteExtra bool
	// Unattended is set in the daemon. Its output replaces Tables.
	Unattended *Unattended

	// WorkDir receives a subdirectory for the connector, or for the output of Unattended. A complete run removes it.
	WorkDir  string
	Restart  bool              // discard the checkpoints of an interrupted run
	Throttle *throttle.Limiter // limits the reads of tables; may be nil
	// Timeout limits each wait for the connector. Zero selects five minutes.
	Timeout time.Duration

	Values      bool // include column values in findings
	MaxFindings int  // for each output and outcome

	// Progress, unless nil, is called once per second.
	Progress func(Progress)
	// Confirm, unless nil, is called once if there are repairable findings, and starts the repair
	// by returning true. It never runs concurrently with Progress.
	Confirm func(context.Context, *Report) (bool, error)
}

// Daemon sends requests to the cluster that runs the connector.
type Daemon interface {
	// Tables returns the connector's current table definitions, and all stored versions.
	Tables(ctx context.Context) (current, history []*schema.Table, err error)
	Barrier(ctx context.Context, r repair.BarrierRequest) (repair.BarrierResponse, error)
	Repair(ctx context.Context, r repair.Request) (repair.Response, error)
	// Marks returns [cdcd/offsets.ErrLevel] if the connector runs on release 0.3.
	Marks(ctx context.Context) (status.MarkList, error)
	ClearMarks(ctx context.Context, r status.ClearRequest) (status.ClearResponse, error)
}

// Step is a stage in the verification of an output.
type Step string

// The steps, in order.
const (
	Reading    Step = "reading"
	Waiting    Step = "waiting for the connector"
	Comparing  Step = "comparing"
	Rechecking Step = "rechecking"
	Repairing  Step = "repairing"
)

// Progress describes the current step.
type Progress struct {
	Table, Topic    string // empty before the first output
	Output, Outputs int    // Output counts from 1
	Step            Step
	// Done and Total count rows and records, or keys. Total is an estimate, and 0 while Waiting.
	Done, Total int64
	Left        time.Duration // for this step; 0 if unknown
	// Resumable is zero unless the run would obey Unattended.Yield. It is then the time of the scan's first
	// read, which an earlier run may have made.
	Resumable time.Time
}
