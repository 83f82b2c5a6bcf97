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
	Parts   [partCount]part
	Sampled int64
	State   json.RawMessage
}

// Open returns the sorter whose file names start with path, and which buffers limit bytes. If it
// has an intact checkpoint with the given identity, Open restores its entries and state, and
// returns true. Otherwise the sorter is empty. The identity is not stored, and the files are
// unreadable without it.
func Open(path, identity string, limit int, state any) (*Sorter, bool, error) {
	s := newSorter(filepath.Dir(path), path, identity, limit)
	if saved, ok := s.loadCheckpoint(); ok && json.Unmarshal(saved, state) == nil {
		return s, true, nil
	}
	return s, false, s.Reset()
}

// loadCheckpoint opens and checks the parts, and returns the caller's state.
func (s *Sorter) loadCheckpoint() (state []byte, ok bool) {
	data, err := os.ReadFile(s.path + checkpointSuffix)
	if err == nil {
		data, err = s.unseal(data)
	}
	c := checkpoint{Parts: s.parts}
	if err != nil || json.Unmarshal(data, &c) != nil {
		return nil, false
	}
	s.parts, s.sampled = c.Parts, c.Sampled
	s.findOversized()
	for i := range s.parts {
		p := &s.parts[i]
		s.removeFile(&part{Alternate: !p.Alternate, index: i}) // from an interrupted compaction
		for offset := int64(0); err == nil && offset < p.size(); {
			if err = s.openFile(p); err == nil {
				_, err = s.readBlock(p.file, &offset, p.size())
			}
		}
	}
	return c.State, err == nil
}

// Checkpoint saves the entries and the JSON form of state. If it fails, the previous checkpoint
// remains valid. The sorter must come from Open.
func (s *Sorter) Checkpoint(state any) (err error) {
	if err := s.flush(); err != nil {
		return err
	}
	c := checkpoint{Parts: s.parts, Sampled: s.sampled}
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
	names := []string{s.path + checkpointSuffix, s.path + partialSuffix}
	for i := range s.parts {
		names = append(names, s.fileName(&part{index: i}), s.fileName(&part{Alternate: true, index: i}))
	}
	for _, name := range names {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return s.writeError(err)
		}
	}
	return nil
}
