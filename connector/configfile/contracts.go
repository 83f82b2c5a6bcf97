package configfile

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/problem"
	"cdcd/sink/contract"
	"cdcd/textfile"
)

// ReadContracts validates contract files and returns their text as a value for cdcd.contracts. A
// directory stands for its *.yaml and *.yml files, sorted by name, without hidden files.
func ReadContracts(paths ...string) (text string, parsed []*contract.Contract, err error) {
	var r contractReader
	for _, path := range paths {
		if err := r.readPath(path); err != nil {
			return "", nil, err
		}
	}
	return r.text, r.parsed, nil
}

func isContractFile(path string) bool {
	_, parsed, err := ReadContracts(path)
	return err == nil && len(parsed) > 0
}

// ContractFiles returns the files whose text was moved into cdcd.contracts.
func (c *Connector) ContractFiles() []string { return c.contractFiles }

var contractPosition = regexp.MustCompile(`\bline (\d+)(:\d+: )`)

// LocateContractErrors replaces the positions in a validation error, which refer to cdcd.contracts,
// with positions in the contract files. It edits the text, because the error may come from a node.
// It also applies [Connector.LocateProperties].
func (c *Connector) LocateContractErrors(err error) error {
	text := contractPosition.ReplaceAllStringFunc(c.LocateProperties(err.Error()), func(position string) string {
		m := contractPosition.FindStringSubmatch(position)
		line, _ := strconv.Atoi(m[1])
		i, _ := slices.BinarySearch(c.contractOffsets, line)
		if i == 0 {
			return position
		}
		return fmt.Sprintf("%s:%d%s", c.contractFiles[i-1], line-c.contractOffsets[i-1], m[2])
	})
	if text == err.Error() {
		return err
	}
	return problem.New(problem.Of(err).Code, text)
}

// inlineContracts replaces cdcd.contract.files with the text of these files.
func (c *Connector) inlineContracts() error {
	r := contractReader{text: c.Config[property.Contracts]}
	for path := range strings.SplitSeq(c.Config[property.ContractFiles], ",") {
		if path = strings.TrimSpace(path); path == "" {
			continue
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(c.Path), path)
		}
		if err := r.readPath(path); err != nil {
			return fmt.Errorf("%s: %w", property.ContractFiles, err)
		}
	}
	if len(r.files) > 0 {
		delete(c.Config, property.ContractFiles)
		c.Config[property.Contracts], c.contractFiles, c.contractOffsets = r.text, r.files, r.offsets
	}
	return nil
}

// hasContractFile reports whether the connector's contracts include the file.
func (c *Connector) hasContractFile(path string) bool {
	return slices.ContainsFunc(c.contractFiles, func(other string) bool { return isSameFile(path, other) })
}

// contractReader joins contract files. The text contains no paths, so it is equal on all nodes.
type contractReader struct {
	text    string
	files   []string
	offsets []int // the number of lines of text that precede each file
	parsed  []*contract.Contract
	topics  map[string]string // topic -> the file that defines it
}

func (r *contractReader) readPath(path string) error {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return r.readFile(path)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool {
		return e.IsDir() || strings.HasPrefix(e.Name(), ".") || formatByExtension(e.Name()) != formatYAML
	})
	if len(entries) == 0 {
		return fmt.Errorf("directory %s contains no *.yaml or *.yml file; add a contract, or omit the directory", path)
	}
	for _, e := range entries {
		if err := r.readFile(filepath.Join(path, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (r *contractReader) readFile(path string) error {
	data, err := textfile.ReadReferenced(path)
	if err != nil {
		return err
	}
	data = textfile.Decode(data)
	contracts, err := contract.Parse(path, data)
	if err != nil {
		return err
	}
	if r.topics == nil {
		r.topics = map[string]string{}
	}
	for _, c := range contracts {
		if other, ok := r.topics[c.Topic]; ok {
			return fmt.Errorf("%s: topic %s already has a contract in %s", path, c.Topic, other)
		}
		r.topics[c.Topic] = path
	}
	if r.text != "" {
		r.text = strings.TrimSuffix(r.text, "\n") + "\n---\n"
	}
	r.offsets = append(r.offsets, strings.Count(r.text, "\n"))
	r.text += strings.ReplaceAll(string(data), "\r\n", "\n")
	r.files, r.parsed = append(r.files, path), append(r.parsed, contracts...)
	return nil
}
