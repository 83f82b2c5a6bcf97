package messageid

import (
	"crypto/rand"
	"strconv"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
)

// NewEpoch returns an epoch that begins in the given session. The session number rises with every
// reset. The 60 random bits distinguish connectors, and clusters that have lost their data.
func NewEpoch(session uint64) string {
	return strconv.FormatUint(session, 10) + "-" + rand.Text()[:12]
}

// Expired returns a function that reports whether an id cannot recur after p in the given epoch.
// An id that cannot be compared with p has expired, which may repeat a record but loses none.
func Expired(epoch string, p event.Position) func(id string) bool {
	executed, invalid := binlog.NewCover(p)
	prefix := epoch + "/"
	return func(id string) bool {
		rest, own := strings.CutPrefix(id, prefix)
		end := strings.LastIndexByte(rest, '/')
		if !own || end < 0 || invalid != nil {
			return true
		}
		passed, err := executed.Has(rest[:end])
		return passed || err != nil
	}
}
