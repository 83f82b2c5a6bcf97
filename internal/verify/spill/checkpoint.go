package spill

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

const (
	runsSuffix       = ".runs"
	checkpointSuffix = ".checkpoint"
	partialSuffix    = ".partial"
)

// checkpoint is stored as encrypted JSON.
type checkpoint struct {
	Runs  []run
	Count int64
	State json.RawMessage
}

// Open returns the sorter whose file names start with path, and which buffers limit bytes. If it
// has an intact checkpoint with the given identity, Open restores its entries and state, and
// returns true. Otherwise the sorter is empty. The identity is not stored, and the files are
// unreadable without it.
func Open(path, identity string, limit int, state any) (*Sorter, bool, error) {
	s := &Sorter{dir: filepath.Dir(path), path: path, aead: newCipher(identity), limit: limit}
	if c, ok := s.loadCheckpoint(); ok && json.Unmarshal(c.State, state) == nil {
		s.runs, s.count = c.Runs, c.Count
		return s, true, nil
	}
	return s, false, s.Reset()
}

func (s *Sorter) loadCheckpoint() (c checkpoint, ok bool) {
	data, err := os.ReadFile(s.path + checkpointSuffix)
	if err == nil {
		data, err = s.unseal(data)
	}
	if err != nil || json.Unmarshal(data, &c) != nil {
		return c, false
	}
	var block []byte
	for _, r := range c.Runs {
		for err = s.openFile(); err == nil && r.Size > 0; {
			block, err = s.readBlock(&r, block)
		}
		if err != nil {
			return c, false
		}
	}
	return c, true
}

// Checkpoint saves the entries and the JSON form of state. If it fails, the previous checkpoint
// remains valid. The sorter must come from Open.
func (s *Sorter) Checkpoint(state any) (err error) {
	if err := s.flush(); err != nil {
		return err
	}
	c := checkpoint{Runs: s.runs, Count: s.count}
	if c.State, err = json.Marshal(state); err != nil {
		return err
	}
	data, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if err = os.WriteFile(s.path+partialSuffix, s.seal(nil, data), 0o600); err == nil {
		err = os.Rename(s.path+partialSuffix, s.path+checkpointSuffix)
	}
	if err != nil {
		return s.writeError(err)
	}
	return nil
}

// Reset deletes the entries and the files of a sorter from Open.
func (s *Sorter) Reset() error {
	s.Close()
	for _, suffix := range []string{checkpointSuffix, partialSuffix, runsSuffix} {
		if err := os.Remove(s.path + suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return s.writeError(err)
		}
	}
	return nil
}
