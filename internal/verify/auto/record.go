package auto

import (
	"encoding/json"
	"time"

	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/repair"
)

// record is the stored state of an output, and the value of [note.Verification]. It contains no keys or values.
type record struct {
	Output mark.Output    `json:"output"`
	Last   repair.Summary `json:"last,omitzero"`
	Time   time.Time      `json:"time,omitzero"` // when Last finished

	Request request `json:"request,omitzero"`
	// Handled covers the marks that the last repair could not clear. They start no further run.
	Handled handled `json:"handled,omitzero"`
	// Pause delays the next run for causes with one of Reasons.
	Pause   time.Time     `json:"pause,omitzero"`
	Reasons []mark.Reason `json:"reasons,omitempty"`

	// Attempts counts the consecutive runs that failed or were inconclusive. No run starts before Retry.
	Attempts int       `json:"attempts,omitempty"`
	Retry    time.Time `json:"retry,omitzero"`
	Error    string    `json:"error,omitempty"`
	// Stalls counts the consecutive runs whose write ended the connector's session.
	Stalls int `json:"stalls,omitempty"`
	// Partial means that the last verification found absent rows. They remain unpublished if the
	// configuration or the topic's policy changes.
	Partial bool `json:"partial,omitempty"`
	// Equal is when the topic last equalled the table, and Proven when it also had no key without a row.
	Equal  time.Time `json:"equal,omitzero"`
	Proven time.Time `json:"proven,omitzero"`
	// Doubted is when a topic with an unproven history was last equal apart from such keys.
	Doubted time.Time `json:"doubted,omitzero"`

	Deletes usage `json:"deletes,omitempty"`
	Writes  usage `json:"writes,omitempty"` // those that no mark explained

	Wait     *status.RepairWait `json:"wait,omitempty"`
	Exempt   decide.Exempt      `json:"exempt,omitzero"` // describes Wait
	Approval *decide.Approval   `json:"approval,omitempty"`
	// Checked is the start of the last run during the wait.
	Checked time.Time `json:"checked,omitzero"`
	// All is the [decide.Request.All] of the repair that waits or is approved.
	All bool `json:"all,omitempty"`
	// Marked is the time since which the output has had a mark; see trackAge. It needs level 5.
	Marked time.Time `json:"marked,omitzero"`
	// Gone is the time since which the connector lacks the output.
	Gone time.Time `json:"gone,omitzero"`
}

// coversAll returns [decide.Request.All] for the next run. An approval does not widen the plan that waited.
func (r *record) coversAll() bool {
	return (r.Request.Repair && r.Approval == nil) || (r.All && (r.Wait != nil || r.Approval != nil))
}

// request is an operator's request for a run.
type request struct {
	Time   time.Time `json:"time"`
	Repair bool      `json:"repair,omitempty"`
}

func (r request) exists() bool { return !r.Time.IsZero() }

// handled identifies the causes that a run has seen.
type handled struct {
	Identity string      `json:"identity"` // another configuration or release may succeed
	Through  mark.Serial `json:"through"`
	Own      mark.Serial `json:"own,omitempty"` // the mark "verify" that the run itself has set
}

// parseRecord treats an empty note as the record of a new output.
func parseRecord(stored json.RawMessage) (r record, err error) {
	if stored != nil {
		err = json.Unmarshal(stored, &r)
	}
	return r, err
}

func (r *record) store(w note.Writer) {
	data, _ := json.Marshal(r) //nolint:errchkjson // only a time after the year 9999 fails
	note.Verification.Of(r.Output).Set(w, data)
}

// describe returns the stored part of the output's status.
func (r *record) describe() status.Verification {
	return status.Verification{Summary: r.Last, Output: r.Output, Time: r.Time, Error: r.Error, Queued: r.Request.exists(), Wait: r.Wait}
}
