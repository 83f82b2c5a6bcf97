package configfile

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	"cdcd/connector/property"
	"cdcd/textfile"
)

// Connector is one that a file holds.
type Connector struct {
	Name     string // "" where the file does not say it, only with an Err
	Config   property.Map
	Path     string   // "" where it was read from no file
	Repeated []string // names that the file has more than once: the last counts, as in Kafka Connect
	Err      error    // why it cannot be used; with the path

	// PluginVersion is the version that runs the connector. It is set only if the file is the
	// response to GET /connectors?expand=info&expand=status.
	PluginVersion string
}

// Reader reads files. The zero Reader takes one connector a file, in JSON, with name and
// config.
type Reader struct {
	All bool // every form
}

// File returns the connectors of a file. None means that it is about something else, and
// not that something is wrong: that is an Err of one of them.
func (r Reader) File(path string) []Connector {
	text, err := textfile.Read(path)
	if err != nil {
		return []Connector{{Path: path, Err: err}}
	}
	if !utf8.Valid(text) && (!r.All || kindOf(path, text) != properties) {
		return []Connector{{Path: path, Name: nameIn(text), Err: fmt.Errorf("%s: %w", path, textfile.Check(text))}}
	}
	f := file{path: path, all: r.All}
	if err := f.read(text); err != nil {
		f.refuse("", err)
	}
	return f.found
}

// kind is what a file is written in.
type kind uint8

const (
	unknown kind = iota
	inJSON
	inYAML
	properties
)

// kindOf goes by the name of a file, and by its text where that says nothing.
func kindOf(path string, text []byte) kind {
	switch k := kindByName(path); {
	case k != unknown:
		return k
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")), bytes.HasPrefix(bytes.TrimSpace(text), []byte("[")):
		return inJSON
	case javaClass.Match(text):
		return properties
	}
	return inYAML
}

func kindByName(path string) kind {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".json":
		return inJSON
	case ".yaml", ".yml":
		return inYAML
	case ".properties":
		return properties
	}
	return unknown
}

// file gathers what one file holds.
type file struct {
	path  string
	all   bool
	found []Connector
}

func (f *file) read(text []byte) error {
	if !f.all {
		return f.connect(text)
	}
	switch kindOf(f.path, text) {
	case properties:
		props, repeated, err := parseProperties(text)
		if err == nil {
			f.java(props, repeated)
		}
		return err
	case inYAML:
		documents, err := parseYAML(text)
		for _, d := range documents {
			f.document(d, false)
		}
		return err
	case inJSON, unknown:
	}
	text = relaxed(text)
	value, err := parseJSON(text)
	if err != nil {
		return fmt.Errorf("not JSON: %w", err)
	}
	f.document(value, true)
	names := repeated(text)
	for i := range f.found {
		f.found[i].Repeated = names
	}
	return nil
}

// add takes a connector, or refuses it for its name.
func (f *file) add(name string, config property.Map) {
	if !nameable(name) {
		f.refuse("", fmt.Errorf("the name %q is empty or has control characters, which Kafka Connect refuses, too", name))
		return
	}
	f.found = append(f.found, Connector{Name: name, Config: config, Path: f.path})
}

func (f *file) refuse(name string, err error) {
	if !nameable(name) {
		name = ""
	}
	f.found = append(f.found, Connector{Name: name, Path: f.path, Err: fmt.Errorf("%s: %w", f.path, err)})
}

func nameable(name string) bool {
	return strings.TrimSpace(name) != "" && !strings.ContainsFunc(name, unicode.IsControl)
}

// ownName is what a connector is called that has no name but that of its file.
func (f *file) ownName() string {
	return strings.TrimSuffix(filepath.Base(f.path), filepath.Ext(f.path))
}

// Folder is what a folder of files holds.
type Folder struct {
	Connectors []Connector // in the order of the files' names
	PassedOver []string    // names of the files that are about something else
}

// Folder reads a folder, without those below, hidden files, and one that is the daemon's own.
// Of several connectors of one name the first can be used.
func (r Reader) Folder(dir, own string) (Folder, error) {
	var out Folder
	entries, err := os.ReadDir(dir)
	if err != nil {
		return out, err
	}
	first := map[string]string{}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if !r.takes(path) {
			if isOther(path, own) {
				out.PassedOver = append(out.PassedOver, e.Name())
			}
			continue
		}
		if r.All && isSame(path, own) {
			continue
		}
		found := r.regularFile(path)
		if len(found) == 0 {
			out.PassedOver = append(out.PassedOver, e.Name())
		}
		for _, c := range found {
			if other := first[c.Name]; c.Err == nil && other != "" {
				c.Err = fmt.Errorf("%s: connector %q is also in %s", path, c.Name, other)
			} else if c.Err == nil {
				first[c.Name] = path
			}
			out.Connectors = append(out.Connectors, c)
		}
	}
	return out, nil
}

// regularFile is File for an entry of a directory. A named pipe there would block the start.
func (r Reader) regularFile(path string) []Connector {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		return []Connector{{Path: path, Err: fmt.Errorf("%s: not a regular file", path)}}
	}
	return r.File(path)
}

// takes tells by the name of a file in a folder whether it may hold connectors.
func (r Reader) takes(path string) bool {
	k := kindByName(path)
	return k == inJSON || r.All && k != unknown && !strings.HasPrefix(filepath.Base(path), ".")
}

// isOther tells whether people may have meant a file for a connector's.
func isOther(path, own string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && !strings.HasPrefix(filepath.Base(path), ".") && !isSame(path, own)
}

func isSame(path, own string) bool {
	a, err1 := os.Stat(path)
	b, err2 := os.Stat(own)
	return errors.Join(err1, err2) == nil && os.SameFile(a, b)
}
