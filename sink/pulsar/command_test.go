package pulsar

import (
	"bytes"
	"testing"
)

func TestFieldWithPaddedTag(t *testing.T) {
	if got := (protoMessage{0x88, 0x00, 7}).number(1); got != 7 {
		t.Errorf("got %d, want 7", got)
	}
}

func FuzzReadCommand(f *testing.F) {
	f.Add([]byte{0, 0, 0, 10, 0, 0, 0, 6, 0x08, 14, 0x72, 2, 0x10, 3})
	f.Fuzz(func(t *testing.T, frame []byte) {
		_, body, err := readCommand(bytes.NewReader(frame))
		if err != nil {
			return
		}
		if err := responseError(body, 2); err != nil && classify("", err) == nil {
			t.Errorf("classify dropped %v", err)
		}
	})
}
