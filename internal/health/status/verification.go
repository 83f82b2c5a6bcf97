package status

import (
	"errors"
	"fmt"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
)

// VerificationList is the body of GET /connectors/NAME/verifications. It contains no keys or values.
type VerificationList struct {
	VerificationSummary

	// Outputs is sorted by table and contract. Unless the connector is running, it has only the outputs
	// that have been verified or requested.
	Outputs []Verification `json:"outputs"`
}

// VerificationSummary describes the verifications of a connector. Its size does not grow with the outputs.
type VerificationSummary struct {
	AutoRepair      bool    `json:"autoRepair,omitempty"`
	IntervalSeconds float64 `json:"intervalSeconds,omitempty"` // 0 without a schedule
	// OverdueSeconds is the longest time for which a scheduled verification has been due.
	OverdueSeconds float64   `json:"overdueSeconds,omitempty"`
	Last           time.Time `json:"last,omitzero"` // the newest Verification.Time

	// Repairing means that the connector has marks, and that automatic repair is expected to clear each one.
	Repairing bool `json:"repairing,omitempty"`
	// MarkedSeconds is the longest time for which an output has been marked without interruption. It needs AutoRepair.
	MarkedSeconds float64 `json:"markedSeconds,omitempty"`

	Running *VerificationProgress `json:"running,omitempty"`
	// These fields count the outputs with Verification.Queued, Wait and Error.
	Queued  int `json:"queued,omitempty"`
	Waiting int `json:"waiting,omitempty"`
	Failing int `json:"failing,omitempty"`
	// Problem is the reason of one waiting or failing output, with its name and the next step.
	Problem string `json:"problem,omitempty"`
}

// VerificationProgress describes the running verification of an output.
type VerificationProgress struct {
	Output  mark.Output `json:"output"`
	Started time.Time   `json:"started"`
	// Step is "waiting for the connector", "reading", "comparing", "rechecking" or "repairing".
	Step string `json:"step"`
	// Done and Total count the rows and records, or the keys, of this step. Total is an estimate, or 0.
	Done        int64   `json:"done"`
	Total       int64   `json:"total,omitempty"`
	SecondsLeft float64 `json:"secondsLeft,omitempty"` // for this step; 0 if unknown
}

// Verification describes the last verification of an output, and the next one.
type Verification struct {
	repair.Summary

	Output mark.Output `json:"output"`
	Time   time.Time   `json:"time,omitzero"` // when the last one finished; zero if there was none
	// Error is the reason why a later attempt failed. cdcd retries it.
	Error string `json:"error,omitempty"`
	// Queued means that a request, a mark or the state "unverified" causes a run. Next is the earliest start of the next run.
	Queued bool        `json:"queued,omitempty"`
	Next   time.Time   `json:"next,omitzero"`
	Wait   *RepairWait `json:"wait,omitempty"`
}

// RepairWait describes a repair that has changed nothing, and needs an operator's approval.
type RepairWait struct {
	Reason   string `json:"reason"`
	Deletes  int64  `json:"deletes"`  // the keys that it would delete
	Writes   int64  `json:"writes"`   // the rows that it would publish
	LiveKeys int64  `json:"liveKeys"` // in the topic

	// Release 0.4 does not set these fields.
	Adds   int64     `json:"adds,omitempty"`   // the part of Writes that have no live record
	Absent int64     `json:"absent,omitempty"` // see [repair.Plan]
	Since  time.Time `json:"since,omitzero"`   // the start of the wait

	// Through is set if the server's history is in doubt, and identifies the newest cause of that.
	Through mark.Serial `json:"through,omitempty"`
}

// Counts returns the plan of the repair.
func (w *RepairWait) Counts() repair.Plan {
	return repair.Plan{Deletes: w.Deletes, Adds: w.Adds, Overwrites: w.Writes - w.Adds, Absent: w.Absent}
}

// Approve returns the approval of the repair, as w describes it.
func (w *RepairWait) Approve(o mark.Output) Approval {
	a := Approval{Output: o, Deletes: w.Deletes, Through: w.Through}
	if !w.Since.IsZero() { // release 0.4 rejects the field
		a.Writes = new(w.Writes)
	}
	return a
}

// MaxRequestedOutputs limits the lists of a [VerifyRequest] and an [ApproveRequest].
const MaxRequestedOutputs = 1000

// VerifyRequest is the body of POST /connectors/NAME/verifications.
type VerifyRequest struct {
	// Tables has names in the form database.table. If it is empty, all tables are selected.
	Tables []string `json:"tables,omitempty"`
	Marked bool     `json:"marked,omitempty"` // select only the outputs that have a mark
	// Repair also repairs the differences, within the limits of an automatic repair.
	Repair bool `json:"repair,omitempty"`
}

// Validate returns an error if the request is too large.
func (r VerifyRequest) Validate() error {
	if len(r.Tables) > MaxRequestedOutputs {
		return fmt.Errorf("the request lists %d tables, but the limit is %d; omit them to select all", len(r.Tables), MaxRequestedOutputs)
	}
	return nil
}

// ApproveRequest is the body of POST /connectors/NAME/verifications/approve. It fails without an effect
// unless the repair of each output waits.
type ApproveRequest struct {
	Repairs []Approval `json:"repairs"`
}

// Approval permits the repair that waits for an output.
type Approval struct {
	Output mark.Output `json:"output"`
	// Deletes is the RepairWait.Deletes that the operator has seen. The repair waits again if it would
	// exceed that number by more than cdcd.repair.max.deletes.
	Deletes int64 `json:"deletes"`
	// Writes is likewise RepairWait.Writes. If it is nil, all writes that wait are approved.
	Writes *int64 `json:"writes,omitempty"`
	// Through is likewise RepairWait.Through. The request fails if the repair has a later one.
	Through mark.Serial `json:"through,omitempty"`
}

// Validate returns an error if a field is invalid or missing.
func (r ApproveRequest) Validate() error {
	if len(r.Repairs) == 0 || len(r.Repairs) > MaxRequestedOutputs {
		return fmt.Errorf(`the request field "repairs" has %d entries, but must have 1 to %d`, len(r.Repairs), MaxRequestedOutputs)
	}
	for _, a := range r.Repairs {
		if a.Output.Table.Name == "" || a.Deletes < 0 || (a.Writes != nil && *a.Writes < 0) {
			return errors.New(`each repair needs an "output" with a table, and "deletes" and "writes" must not be negative`)
		}
	}
	return nil
}

// QueueResponse is the response to a [VerifyRequest] or an [ApproveRequest].
type QueueResponse struct {
	Queued int `json:"queued"` // the number of outputs
}
