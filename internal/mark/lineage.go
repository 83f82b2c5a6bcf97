package mark

import "time"

// FormerPositionNote holds the position that a reset has discarded, as JSON. The next start checks that
// its server has the transactions before that position.
const FormerPositionNote = "former-position"

// historyStartNote holds the result of [Recorder.HistoryStart].
const historyStartNote = "history-start"

// BeginHistory records that the existing records of all topics may come from another database. Unlike
// Distrust, it also covers the tables that do not exist yet.
func (r *Recorder) BeginHistory() {
	r.SetNote(historyStartNote, time.Now().UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano))
}

// HistoryStart returns the time of the last BeginHistory in the precision of Kafka's timestamps, or zero.
func (r *Recorder) HistoryStart() time.Time {
	t, _ := time.Parse(time.RFC3339Nano, r.Note(historyStartNote)) // zero without a note
	return t
}
