package golden

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Keep saves a case's records, start position and binlog files to its directory, for [Load] to
// read. files maps binlog file names to their contents and may be empty.
func (c *Case) Keep(files map[string][]byte) error {
	dir := filepath.Join(c.Dir, binlogDir)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if len(files) > 0 {
		if err := os.Mkdir(dir, 0o755); err != nil {
			return err
		}
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			return err
		}
	}
	slices.SortStableFunc(c.Records, func(a, b Record) int { return strings.Compare(a.Topic, b.Topic) })
	if err := c.writeJSONLines(eventsFile, asAny(c.Records)...); err != nil {
		return err
	}
	if c.BinlogFile == "" {
		return nil
	}
	return c.writeJSONLines("notes.json", notes{PosRun: []string{c.BinlogFile, fmt.Sprint(c.Start)}})
}

// writeJSONLines writes one JSON value per line, without HTML escaping.
func (c *Case) writeJSONLines(file string, values ...any) error {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	for _, v := range values {
		if err := e.Encode(v); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(c.Dir, file), b.Bytes(), 0o644)
}

func asAny(records []Record) (out []any) {
	for _, r := range records {
		out = append(out, r)
	}
	return out
}
