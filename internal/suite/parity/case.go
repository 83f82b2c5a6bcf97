package parity

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"cdcd/internal/oracle/golden"
)

// scenario is one case of testdata/parity.
type scenario struct {
	name       string
	setup, run string            // contents of setup.sql and run.sql
	again      string            // SQL for a second start, "" for none
	props      map[string]string // connector properties
	differs    string            // why the records differ; "" if they must be equal
	live       string            // why no recording is kept; "" if one is
	worker     worker
}

// worker configures the process that runs Debezium for a case.
type worker struct {
	// Debezium is the Debezium release.
	Debezium string `json:"-"`
	// Scripting adds Debezium's scripting transforms.
	Scripting bool `json:"scripting"`
	// Tracing adds OpenTelemetry.
	Tracing bool `json:"tracing"`
}

// loadScenarios reads all cases in a directory, sorted by name.
func loadScenarios(root string) ([]scenario, error) {
	paths, err := filepath.Glob(filepath.Join(root, "*", "connector.json"))
	if err != nil {
		return nil, err
	}
	var all []scenario
	for _, path := range paths {
		s, err := readScenario(filepath.Dir(path))
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

func readScenario(dir string) (s scenario, err error) {
	s.name = filepath.Base(dir)
	if s.setup, err = readText(dir, "setup.sql"); err != nil {
		return s, err
	}
	if s.run, err = readText(dir, "run.sql"); err != nil {
		return s, err
	}
	if s.again, err = readText(dir, "again.sql"); err != nil && !os.IsNotExist(err) {
		return s, err
	}
	if s.differs, err = readText(dir, "differs.txt"); err != nil && !os.IsNotExist(err) {
		return s, err
	}
	if s.live, err = readText(dir, "live.txt"); err != nil && !os.IsNotExist(err) {
		return s, err
	}
	if err := readJSON(dir, "worker.json", &s.worker); err != nil && !os.IsNotExist(err) {
		return s, err
	}
	return s, readJSON(dir, "connector.json", &s.props)
}

func readJSON(dir, file string, into any) error {
	content, err := os.ReadFile(filepath.Join(dir, file))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(content, into); err != nil {
		return fmt.Errorf("%s/%s: %w", filepath.Base(dir), file, err)
	}
	return nil
}

func readText(dir, file string) (string, error) {
	b, err := os.ReadFile(filepath.Join(dir, file))
	return string(b), err
}

func (s scenario) isMariaDB() bool { return golden.IsMariaDB(s.props) }
