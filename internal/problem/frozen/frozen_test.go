package frozen

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"cdcd/internal/problem"
)

func TestSentences_NeverChange(t *testing.T) {
	all := []string{UnknownDefinition, Outbox, NoStream, Overridden, Keyless, Unordered, ExcludedSources, SharedKeys, Forgotten, NoKey, WrongKey, HidingEdit, LostNote}
	if got := fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(all, "\n")))); got != "5f56ca584d70895b" {
		t.Errorf("got the checksum %s; stored data and earlier releases contain the former sentences", got)
	}
}

// The messages are those of release 0.4.
func TestRecognize(t *testing.T) {
	for message, want := range map[string]problem.Report{
		"node n2: the signal names tables that are not captured: a, b": {Code: "request.signal-refused", Subject: "a, b"},
		"connector shop: the connector is not streaming":               {Code: "request.not-streaming"},
		"the cluster must be finalized first: upgrade all nodes":       {Code: "cluster.not-finalized"},
		"cannot start the requested incremental snapshot: no GTIDs":    {Code: "snapshot.cannot-start"},
		"another error": {},
		"use a server that has it, or follow docs/guides/disasters.md#purged-binlog": {Procedure: true},
		"the offsets reset, cdcd connectors resume shop":                             {Resumes: true},
	} {
		if got := Recognize(problem.Report{}, message); got != want {
			t.Errorf("%s: got %+v, want %+v", message, got, want)
		}
		if coded := (problem.Report{Code: "node.down"}); Recognize(coded, message) != coded {
			t.Errorf("%s: the text overrides a code", message)
		}
	}
}
