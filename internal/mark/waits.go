package mark

import (
	"encoding/json"

	"cdcd/internal/mark/note"
)

// RepairWaits reports whether the automatic repair of an output waits for approval.
func (s *Set) RepairWaits(o Output) bool {
	var record struct {
		Wait *struct{} `json:"wait"`
	}
	return json.Unmarshal(note.Verification.Of(o).Get(s), &record) == nil && record.Wait != nil
}
