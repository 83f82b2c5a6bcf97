package configfile

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cdcd/connector/property"
	"cdcd/internal/base/redact"
	"cdcd/textfile"
)

// Connector is a connector configuration read from a file.
type Connector struct {
	Name     string // the connector name; may be empty if Err is set
	Config   property.Map
	Path     string   // the file that defines the connector, if any
	Repeated []string // properties set twice; the last wins, as in Kafka Connect
	Err      error    // why the connector is unusable; includes the path

	// PluginVersion is the version of the Debezium plugin that runs the connector in Kafka
	// Connect. It is set only if the file is the response to GET
	// /connectors?expand=info&expand=status.
	PluginVersion string

	// Warnings lists misplaced properties, and the settings of a Debezium Server file that cdcd
	// ignores or applies differently.
	Warnings []string

	origins map[string]string // property -> its name and line in a Debezium Server file

	contractFiles   []string // the files that were moved into cdcd.contracts
	contractOffsets []int    // the number of lines that precede each of them
}

// Reader reads connector files. The zero Reader accepts only JSON files that contain one
// connector with "name" and "config".
type Reader struct {
	All bool // also accept YAML, Java properties and other JSON layouts
	// Watch is for callers that delete missing connectors. Files and documents that may be
	// damaged connectors are then errors instead of being skipped. Emacs lock files are skipped.
	Watch bool
}

// File returns the connectors in a file, or none if it is not a connector file. Errors are
// reported in [Connector.Err].
func (r Reader) File(path string) []Connector {
	text, err := textfile.Read(path)
	if err != nil {
		return []Connector{{Path: path, Err: err}}
	}
	if !utf8.Valid(text) && (!r.All || detectFormat(path, text) != formatProperties) {
		return []Connector{{Path: path, Name: extractName(text), Err: fmt.Errorf("%s: %w", path, textfile.Check(text))}}
	}
	f := file{path: path, all: r.All}
	if err := f.read(text); err != nil {
		f.addError("", err)
	}
	if r.Watch && f.skippedDocument && len(f.found) > 0 {
		f.addError("", errors.New(`a document or list item defines no connector; check its "name" and "config", or remove it`))
	}
	if r.Watch && len(f.found) > 0 && slices.Contains(f.found[0].Repeated, "config") {
		f.addError("", errors.New(`an object contains "config" twice; put each connector into its own object`))
	}
	return f.found
}

// fileFormat is the syntax of a connector file.
type fileFormat uint8

const (
	formatUnknown fileFormat = iota
	formatJSON
	formatYAML
	formatProperties
)

// detectFormat determines a file's format from its extension, or else from its contents.
func detectFormat(path string, text []byte) fileFormat {
	switch k := formatByExtension(path); {
	case k != formatUnknown:
		return k
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")), bytes.HasPrefix(bytes.TrimSpace(text), []byte("[")):
		return formatJSON
	case connectorClassLine.Match(text):
		return formatProperties
	}
	return formatYAML
}

func formatByExtension(path string) fileFormat {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".json":
		return formatJSON
	case ".yaml", ".yml":
		return formatYAML
	case ".properties":
		return formatProperties
	}
	return formatUnknown
}

// file collects the connectors found in one file.
type file struct {
	path   string
	isYAML bool
	all    bool
	found  []Connector

	skippedDocument bool // a document or list item was not recognized
}

func (f *file) read(text []byte) error {
	if !f.all {
		return f.readConnectJSON(text)
	}
	switch detectFormat(f.path, text) {
	case formatProperties:
		return f.readProperties(text)
	case formatYAML:
		f.isYAML = true
		documents, err := parseYAML(text)
		for _, d := range documents {
			f.addDocument(d, false)
		}
		return err
	case formatJSON, formatUnknown:
	}
	text = stripJSONExtensions(text)
	value, err := parseJSON(text)
	if err != nil {
		return fmt.Errorf("not JSON: %w", err)
	}
	f.addDocument(value, true)
	names := duplicateKeys(text)
	for i := range f.found {
		f.found[i].Repeated = names
	}
	return nil
}

// add records a connector, or an error if its name or a contract file is invalid.
func (f *file) add(name string, config property.Map) {
	if !isValidName(name) {
		f.addError("", errors.New("the name is empty or contains control characters, which Kafka Connect also rejects"))
		return
	}
	if err := f.checkJoined(config); err != nil {
		f.addError("", err) // the name may be the joined value
		return
	}
	c := Connector{Name: name, Config: config, Path: f.path}
	if err := c.inlineContracts(); err != nil {
		f.addError(name, err)
		return
	}
	f.found = append(f.found, c)
}

func (f *file) addError(name string, err error) {
	if !isValidName(name) {
		name = ""
	}
	f.found = append(f.found, Connector{Name: name, Path: f.path, Err: fmt.Errorf("%s: %w", f.path, err)})
}

func isValidName(name string) bool {
	return strings.TrimSpace(name) != "" && !strings.ContainsFunc(name, unicode.IsControl)
}

// defaultName returns the name for an unnamed connector: the file name without its extension.
func (f *file) defaultName() string {
	return strings.TrimSuffix(filepath.Base(f.path), filepath.Ext(f.path))
}

// Folder is the result of reading a directory of connector files.
type Folder struct {
	Connectors []Connector // ordered by file name
	PassedOver []string    // the names of skipped files, which are not connector files
	Empty      bool        // the directory has no entries, not even hidden ones
}

// Folder reads the connector files in dir. It skips subdirectories, hidden files and the
// daemon's configuration file, daemonConfig. If several connectors have the same name, all but
// the first have an error.
func (r Reader) Folder(dir, daemonConfig string) (Folder, error) {
	var out Folder
	entries, err := os.ReadDir(dir)
	if err != nil {
		return out, err
	}
	out.Empty = len(entries) == 0
	first := map[string]string{}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if !r.acceptsName(path) {
			if shouldReportSkipped(path, daemonConfig) {
				out.PassedOver = append(out.PassedOver, e.Name())
			}
			continue
		}
		if r.All && isSameFile(path, daemonConfig) {
			continue
		}
		found := r.regularFile(path)
		if len(found) == 0 {
			out.PassedOver = append(out.PassedOver, e.Name())
		}
		for _, c := range found {
			if other := first[c.Name]; c.Err == nil && other != "" {
				c.Err = fmt.Errorf("%s: connector %q is also in %s; connector names must be unique", path, c.Name, other)
			} else if c.Err == nil {
				first[c.Name] = path
			}
			out.Connectors = append(out.Connectors, c)
		}
	}
	out.PassedOver = slices.DeleteFunc(out.PassedOver, func(name string) bool {
		return slices.ContainsFunc(out.Connectors, func(c Connector) bool { return c.hasContractFile(filepath.Join(dir, name)) })
	})
	if r.Watch {
		r.rejectSkipped(dir, &out)
	}
	return out, nil
}

// rejectSkipped reports skipped JSON, YAML and properties files as errors, except valid contracts.
func (r Reader) rejectSkipped(dir string, out *Folder) {
	reason := `is neither a connector, which needs "name" and "config" or connector.class, nor a valid contract; fix or remove it`
	if !r.All {
		reason = "is neither JSON nor a valid contract; remove it, or set connectors.formats to all"
	}
	var skipped []string
	for _, name := range out.PassedOver {
		if path := filepath.Join(dir, name); formatByExtension(name) == formatUnknown || isContractFile(path) {
			skipped = append(skipped, name)
		} else {
			out.Connectors = append(out.Connectors, Connector{Path: path, Err: fmt.Errorf("%s %s", path, reason)})
		}
	}
	out.PassedOver = skipped
	slices.SortStableFunc(out.Connectors, func(a, b Connector) int { return strings.Compare(a.Path, b.Path) })
}

// regularFile is like File, but rejects special files. Reading a named pipe would block
// startup.
func (r Reader) regularFile(path string) []Connector {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		return []Connector{{Path: path, Err: fmt.Errorf("%s: not a regular file", path)}}
	}
	return r.File(path)
}

// acceptsName reports whether a file's name marks it as a possible connector file.
func (r Reader) acceptsName(path string) bool {
	k := formatByExtension(path)
	if strings.HasPrefix(filepath.Base(path), ".") {
		return k == formatJSON && (!r.Watch || !strings.HasPrefix(filepath.Base(path), ".#"))
	}
	return k == formatJSON || (r.All && k != formatUnknown)
}

// shouldReportSkipped reports whether the user may have intended a skipped file to be a
// connector file.
func shouldReportSkipped(path, daemonConfig string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && !strings.HasPrefix(filepath.Base(path), ".") && !isSameFile(path, daemonConfig)
}

func isSameFile(path, other string) bool {
	a, err1 := os.Stat(path)
	b, err2 := os.Stat(other)
	return errors.Join(err1, err2) == nil && os.SameFile(a, b)
}

// checkJoined checks values only in YAML. A JSON string cannot continue on the next line, and
// parseProperties checks its own values.
func (f *file) checkJoined(config property.Map) error {
	if f.isYAML {
		return redact.CheckJoined(config)
	}
	names := property.Map{}
	for name := range config {
		names[name] = ""
	}
	return redact.CheckJoined(names)
}
