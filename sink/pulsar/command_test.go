package pulsar

import (
	"bytes"
	"strings"
	"testing"

	"cdcd/internal/test/env/fuzztest"
)

func TestFieldWithPaddedTag(t *testing.T) {
	if got := (protoMessage{0x88, 0x00, 7}).number(1); got != 7 {
		t.Errorf("got %d, want 7", got)
	}
}

func FuzzReadCommand(f *testing.F) {
	var seed bytes.Buffer
	if err := writeCommand(&seed, commandError, protoMessage{}.withNumber(failureError, 3).withString(failureError+1, "denied")); err != nil {
		f.Fatal(err)
	}
	fuzztest.Run(f, func(t *testing.T, frame string) {
		t.Helper()
		_, body, _, _ := readCommand(strings.NewReader(frame))
		if err := responseError(body, failureError); err != nil && errorCode(err) != errorName(body.number(failureError)) {
			t.Errorf("%v has the code %q", err, errorCode(err))
		}
	}, seed.String())
}
