package mark

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/schema"
)

// A guard is a note that restricts the automatic repairs of an output. Unlike a mark, it outlasts a dismissal.
// It holds the serial of its cause. That of all outputs holds a [Mark.Schema], until SetTables divides it.
const (
	unprovenNote = "unproven" // the topic may have records from a history that the server lacks
	omittedNote  = "omitted"  // an operator has cancelled a snapshot, or dismissed a mark of missing rows
	movedNote    = "moved"    // an operator has dismissed a cascade that may have changed record keys
	rekeyedNote  = "rekeyed"  // likewise, for a mark with KeyChanged
)

func guardKinds() []string { return []string{unprovenNote, omittedNote, movedNote, rekeyedNote} }

// allOutputs sorts after the names of single outputs, so [Update.Split] deletes such a guard last.
const allOutputs = "/all"

// VerifyNote is the kind of note in which the daemon keeps an output's verifications and automatic deletes.
// It is also the prefix of its other notes about verifications.
const VerifyNote = "verify"

const noteNameFormat = "%q%q%q"

// NoteName returns the name of an output's note of some kind. The name is unambiguous.
func (o Output) NoteName(kind string) string {
	return kind + "/" + fmt.Sprintf(noteNameFormat, o.Table.Database, o.Table.Name, o.Contract)
}

// WithoutGuards returns u without the changes that could permit a repair. It applies to an outdated owner.
func (u Update) WithoutGuards() Update {
	u.Topics = maps.Clone(u.Topics)
	maps.DeleteFunc(u.Topics, func(name, value string) bool {
		isKind := func(kind string) bool { return strings.HasPrefix(name, notePrefix+kind) }
		return slices.ContainsFunc([]string{VerifyNote, unprovenNote, historyStartNote}, isKind) || slices.ContainsFunc(guardKinds(), isKind) && value == ""
	})
	return u
}

// encodeGuard returns the entry of [Update.Topics] for a guard whose cause is m.
func encodeGuard(kind string, o Output, m Mark) (name, value string) {
	if o.IsAll() {
		return notePrefix + kind + allOutputs, strconv.FormatInt(int64(m.Schema), 10)
	}
	return notePrefix + o.NoteName(kind), strconv.FormatUint(uint64(m.Serial), 10)
}

// UnprovenUpdate returns the note that must accompany a [Source] mark of all outputs.
func UnprovenUpdate(m Mark) Update {
	name, value := encodeGuard(unprovenNote, Output{}, m)
	return Update{Topics: map[string]string{name: value}}
}

// The caller of these methods holds r.mu.

func (r *Recorder) setGuard(kind string, o Output, m Mark) { r.setTopic(encodeGuard(kind, o, m)) }

func (r *Recorder) readGuard(kind string, o Output) Serial {
	serial, _ := strconv.ParseUint(r.set.Note(o.NoteName(kind)), 10, 64) // 0 without a note
	return Serial(serial)
}

func (r *Recorder) liftGuard(kind string, o Output, through Serial) {
	if r.readGuard(kind, o) <= through {
		r.setTopic(notePrefix+o.NoteName(kind), "")
	}
}

func (r *Recorder) moveGuards(from, to Output) {
	for _, kind := range append(guardKinds(), VerifyNote) {
		if value := r.set.Note(from.NoteName(kind)); value != "" {
			r.setTopic(notePrefix+to.NoteName(kind), value)
			r.setTopic(notePrefix+from.NoteName(kind), "")
		}
	}
}

// divideGuards replaces the guards of all outputs, whose marks may have been dismissed.
func (r *Recorder) divideGuards(listSince func(schema.Version) []schema.ID) {
	for _, kind := range guardKinds() {
		version, err := strconv.ParseInt(r.set.Note(kind+allOutputs), 10, 64)
		if err != nil { // there is no note
			continue
		}
		for _, id := range listSince(schema.Version(version)) {
			for _, o := range r.Outputs(id, Source) {
				r.setGuard(kind, o, Mark{Serial: r.set.serial})
			}
		}
		r.setTopic(notePrefix+kind+allOutputs, "")
	}
}

// Distrust records that the topics of some outputs were filled from a history that the server may lack.
func (r *Recorder) Distrust(outputs []Output) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range outputs {
		r.set.serial = r.set.serial.next(time.Now()) // there may be no mark
		r.setGuard(unprovenNote, o, Mark{Serial: r.set.serial})
	}
}

// Unproven returns the serial of the newest [Source] mark or call of Distrust that Trust has not covered, or 0.
func (r *Recorder) Unproven(o Output) Serial {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(r.readGuard(unprovenNote, o), r.set.marks[Key{o, Source}].Serial)
}

// Trust records that a topic equalled its table, or was empty, after the causes up to a serial.
func (r *Recorder) Trust(o Output, through Serial) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.liftGuard(unprovenNote, o, through)
	r.liftGuard(movedNote, o, through)
	r.liftGuard(rekeyedNote, o, through)
}

// Moves describes the causes that may have given rows other keys.
type Moves struct {
	Cascade bool `json:"cascade,omitempty"` // see [Mark.MayMoveKeys]
	Keys    bool `json:"keys,omitempty"`    // see [Mark.KeyChanged]
}

// DismissedMoves covers the marks that an operator has dismissed, and Trust has not covered.
func (r *Recorder) DismissedMoves(o Output) Moves {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Moves{r.readGuard(movedNote, o) > 0, r.readGuard(rekeyedNote, o) > 0}
}

// Omitted returns the serial of the newest mark whose missing rows an operator has accepted, or 0.
func (r *Recorder) Omitted(o Output) Serial {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.readGuard(omittedNote, o)
}

// Complete records that every row had a record, after the causes up to a serial.
func (r *Recorder) Complete(o Output, through Serial) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.liftGuard(omittedNote, o, through)
}

// Forget deletes the guards and the [VerifyNote] of an output.
func (r *Recorder) Forget(o Output) {
	for _, kind := range append(guardKinds(), VerifyNote) {
		r.SetNote(o.NoteName(kind), "")
	}
}

// Guarded returns the outputs that have a guard, in any order. An output may be repeated.
func (r *Recorder) Guarded() (outputs []Output) {
	for _, kind := range guardKinds() {
		for name := range r.Notes(kind + "/") {
			var o Output
			if _, err := fmt.Sscanf(name, kind+"/"+noteNameFormat, &o.Table.Database, &o.Table.Name, &o.Contract); err == nil {
				outputs = append(outputs, o)
			}
		}
	}
	return outputs
}
