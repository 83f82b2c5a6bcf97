package jobs

import (
	"cdcd/event"
	"cdcd/internal/test/oracle/mutant"
	"cdcd/schema"
)

var _ = mutant.Replace(mutant.UnknownTableEndsSnapshot, (*ViewChanges).RecordDDL, func(f *ViewChanges, d event.DDL) {
	f.RecordDDL(d)
	for _, ch := range d.Changes {
		if ch.Kind == schema.Lost {
			f.streamed[ch.ID] = true
		}
	}
})

var _ = mutant.Replace(mutant.SwapEndsBackfill, (*ViewChanges).RecordDDL, func(f *ViewChanges, d event.DDL) {
	f.RecordDDL(d)
	for _, ch := range d.Changes {
		if ch.Kind == schema.Dropped {
			f.streamed[ch.ID] = true
		}
		if ch.Kind == schema.Renamed {
			f.streamed[ch.Previous] = true
			delete(f.streamed, ch.ID)
		}
	}
})

var _ = mutant.Replace(mutant.RenameEndsSnapshot, Queue.Suspend, func(q Queue, j Job, captured bool) {
	if j.Method != Chunks || !captured {
		q.Suspend(j, captured)
	}
})

var _ = mutant.Replace(mutant.RenameEndsSnapshot, Queue.FollowRename, func(Queue, schema.ID, schema.ID, bool) {})
