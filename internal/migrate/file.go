package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/base/newfile"
)

// connectorFile is the file of a moved connector, with the files that hold its secrets.
type connectorFile struct {
	name, path, text string
	secretDir        string
	secrets          map[string]string // the contents by path
	config           fs.FileInfo       // cdcd.yaml, or nil
}

// escapeFileName returns a distinct name that is valid as a file and inside a reference.
func escapeFileName(name string) string { return url.QueryEscape(name) }

func newConnectorFile(dir, name string, props property.Map) (*connectorFile, error) {
	base, err := filepath.Abs(filepath.Join(dir, escapeFileName(name)+".json"))
	if err != nil {
		return nil, err
	}
	f := &connectorFile{name: name, path: base, secretDir: strings.TrimSuffix(base, "json") + "secrets", secrets: map[string]string{}}
	config := property.Externalize(props, f.addSecret)
	if len(f.secrets) > 0 {
		if strings.ContainsAny(f.secretDir, ":}") {
			return nil, fmt.Errorf("a ${file:…} reference cannot name %s; pass --write a path without : and }", f.secretDir)
		}
		f.secrets[filepath.Join(f.secretDir, ".gitignore")] = "*\n"
	}
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err = e.Encode(struct {
		Name   string       `json:"name"`
		Config property.Map `json:"config"`
	}{name, config})
	f.text = text.String()
	return f, err
}

// addSecret returns a reference in the syntax of Kafka's DirectoryConfigProvider.
func (f *connectorFile) addSecret(name, secret string) string {
	file := escapeFileName(name)
	for n := 2; f.secrets[filepath.Join(f.secretDir, file)] != ""; n++ {
		file = fmt.Sprintf("%s.%d", escapeFileName(name), n)
	}
	f.secrets[filepath.Join(f.secretDir, file)] = secret
	return "${directory:" + f.secretDir + ":" + file + "}"
}

// checkConflicts returns an error if a file exists with other content, or if the directory already
// defines the connector. Identical files are those of an earlier run.
func (f *connectorFile) checkConflicts() error {
	dir, err := configfile.Reader{All: true}.Folder(filepath.Dir(f.path), "")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, c := range dir.Connectors {
		if c.Name == f.name && c.Path != f.path {
			return fmt.Errorf("%s already defines this connector; pass another directory to --write", c.Path)
		}
	}
	_, err = hasContent(f.path, f.text)
	for _, path := range slices.Sorted(maps.Keys(f.secrets)) {
		_, conflict := hasContent(path, f.secrets[path])
		err = errors.Join(err, conflict)
	}
	return err
}

// hasContent returns false for a missing file, and an error for other content.
func hasContent(path, text string) (bool, error) {
	old, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err == nil && string(old) != text {
		err = fmt.Errorf("%s already exists with other content; pass another directory to --write", path)
	}
	return err == nil, err
}

// write creates the connector's file last, because a watching node reads it at once.
func (f *connectorFile) write() error {
	for path, secret := range f.secrets {
		if err := f.create(path, secret, 0o700); err != nil {
			return err
		}
	}
	return f.create(f.path, f.text, 0o755)
}

func (f *connectorFile) create(path, text string, dirMode fs.FileMode) error {
	if done, err := hasContent(path, text); done || err != nil {
		return err
	}
	if err := newfile.MkdirAll(filepath.Dir(path), dirMode, f.config); err != nil {
		return err
	}
	return newfile.Create(path, text, dirMode&^0o111, f.config)
}

// inlineSecrets replaces the references that addSecret has created for a connector, because Kafka
// Connect does not have their files.
func inlineSecrets(connector string, props property.Map) (err error) {
	own := regexp.MustCompile(`\$\{directory:[^:}]*/` + regexp.QuoteMeta(escapeFileName(connector)) + `\.secrets:[^}]+\}`)
	read := func(reference string) string {
		secret, failed := property.Resolve(reference)
		err = errors.Join(err, failed)
		return secret
	}
	for _, name := range namesWithReferences(props) {
		value := own.ReplaceAllStringFunc(props[name], read)
		delete(props, name)
		props[own.ReplaceAllStringFunc(name, read)] = value
	}
	return err
}

// planFile returns the file for --write, or nil without that flag.
func (m *move) planFile(next stage) (*connectorFile, error) {
	if m.WriteDir == "" {
		return nil, nil
	}
	props := m.config
	if next == catchUpStage { // it may have been edited since the move
		props = m.target.config
		if name := findMasked(props); name != "" {
			return nil, fmt.Errorf("%s masks %s; pass an administrator's --token to write the file", m.target.label, name)
		}
	}
	f, err := newConnectorFile(m.WriteDir, m.target.name, props)
	if err != nil {
		return nil, err
	}
	f.config = m.NodeConfig
	return f, f.checkConflicts()
}

// writeFile must follow the move. Before it, a node that read the file would start a second
// connector on the same topics.
func (m *move) writeFile(f *connectorFile) error {
	if f == nil {
		return nil
	}
	if err := f.write(); err != nil {
		return fmt.Errorf("the connector has moved, but its file cannot be written; fix the cause and run this command again: %w", err)
	}
	m.note(Result, "saved in %s", f.path)
	if len(f.secrets) > 0 {
		m.note(Warning, "the file refers to secrets in %s; the daemon must be able to read them at that path on every node", f.secretDir)
	}
	return nil
}
