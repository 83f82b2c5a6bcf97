package daemon

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"cdcd/cluster"
)

// startFile stores the counts of a [crashGuard] in the data directory.
type startFile struct {
	dir, name string
	log       *zap.Logger
	saved     map[string]startNote // the file's contents
	saveErr   error                // the result of the last write
}

func openStartFile(dir, name string, log *zap.Logger) *startFile {
	notes, err := readStartNotes(dir, name)
	if err != nil {
		log.Warn("cannot read the record of connector starts; starting all connectors at once", zap.String("file", name), zap.Error(err))
	}
	return &startFile{dir: dir, name: name, log: log, saved: notes}
}

// readStartNotes reads the start attempts of each connector from a file. The map is never
// nil, even on error.
func readStartNotes(dir, name string) (map[string]startNote, error) {
	var notes map[string]startNote
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err == nil {
		err = json.Unmarshal(text, &notes)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err != nil || notes == nil {
		return map[string]startNote{}, err
	}
	return notes, nil
}

// save writes the counts of start attempts to the file if they have changed. If the
// write fails, connectors start without crash loop protection, and the next call retries.
func (s *startFile) save(notes map[string]startNote) {
	if maps.Equal(notes, s.saved) {
		return
	}
	text, err := json.Marshal(notes)
	if err == nil {
		err = cluster.WriteFile(s.dir, s.name, append(text, '\n'))
	}
	if err == nil {
		s.saved = notes
	} else if s.saveErr == nil {
		s.log.Warn("cannot write the record of connector starts; a crash loop may not be detected", zap.String("file", s.name), zap.Error(err))
	}
	s.saveErr = err
}
