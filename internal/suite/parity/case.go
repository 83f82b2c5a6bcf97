package parity

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"cdcd/internal/oracle/golden"
)

// scenario is one case.
type scenario struct {
	name       string
	setup, run string            // SQL
	again      string            // SQL for a second start, "" for none
	props      map[string]string // of the connector
	differs    string            // why the records differ, "" where they must not
	live       string            // why no recording of the case is kept, "" where one is
	worker     worker
}

// worker is what runs Debezium for a case.
type worker struct {
	// Debezium is its release.
	Debezium string `json:"-"`
	// Scripting adds its transforms that take an expression.
	Scripting bool `json:"scripting"`
	// Tracing puts OpenTelemetry beside it.
	Tracing bool `json:"tracing"`
}

// load reads all cases in a folder, in the order of their names.
func load(root string) ([]scenario, error) {
	folders, err := filepath.Glob(filepath.Join(root, "*", "connector.json"))
	if err != nil {
		return nil, err
	}
	var all []scenario
	for _, path := range folders {
		s, err := read(filepath.Dir(path))
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

func read(dir string) (s scenario, err error) {
	s.name = filepath.Base(dir)
	if s.setup, err = text(dir, "setup.sql"); err != nil {
		return s, err
	}
	if s.run, err = text(dir, "run.sql"); err != nil {
		return s, err
	}
	if s.again, err = text(dir, "again.sql"); err != nil && !os.IsNotExist(err) {
		return s, err
	}
	if s.differs, err = text(dir, "differs.txt"); err != nil && !os.IsNotExist(err) {
		return s, err
	}
	if s.live, err = text(dir, "live.txt"); err != nil && !os.IsNotExist(err) {
		return s, err
	}
	if err := parse(dir, "worker.json", &s.worker); err != nil && !os.IsNotExist(err) {
		return s, err
	}
	return s, parse(dir, "connector.json", &s.props)
}

// parse reads a file of JSON.
func parse(dir, file string, into any) error {
	content, err := os.ReadFile(filepath.Join(dir, file))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(content, into); err != nil {
		return fmt.Errorf("%s/%s: %w", filepath.Base(dir), file, err)
	}
	return nil
}

func text(dir, file string) (string, error) {
	b, err := os.ReadFile(filepath.Join(dir, file))
	return string(b), err
}

// isMariaDB tells which server the case is for.
func (s scenario) isMariaDB() bool { return golden.IsMariaDB(s.props) }
