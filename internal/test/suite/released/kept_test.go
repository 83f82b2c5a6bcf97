package released_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"cdcd/internal/test/suite/released"
	"cdcd/offsets"
)

// fixturePath returns the path of a file in a release's test data.
func fixturePath(release released.Release, name string) string {
	return filepath.Join("..", "..", "..", "..", "testdata", "released", string(release), name)
}

// kept is the stored state of a release, as that release reports it. An archive contains each node's
// data directory, the connector files, and this struct as kept.json.
type kept struct {
	dir string

	Cluster string   `json:"cluster"` // cluster.name
	Secret  string   `json:"secret"`  // seals passwords: cluster.secret, or what a node alone has made
	Kafka   string   `json:"kafka"`   // id of the Kafka cluster
	Nodes   []string `json:"nodes"`   // whose folders are called after them
	// State is what the raft logs come to.
	State state `json:"state"`
	// Topics are the state topics by connector.
	Topics map[string]topic `json:"topics"`
	// Next is where the release would have gone on with each connector, as it says so.
	Next map[string]string `json:"next"`
	// Archives are the outputs of cdcd archive cat, by connector.
	Archives map[string][]byte `json:"archives,omitempty"`
}

// state is the raft state. Its JSON names are those of the releases and must not change.
type state struct {
	Level      offsets.Level        `json:"level,omitempty"` // 0 for level 1
	Index      uint64               `json:"index"`
	Placed     uint64               `json:"placed"`
	Nodes      map[string]any       `json:"nodes"`
	Connectors map[string]connector `json:"connectors"`
}

type connector struct {
	Config    map[string]string `json:"config"` // without seals; nil where it was deleted
	Revision  uint64            `json:"revision"`
	Target    string            `json:"target"`
	Placement any               `json:"placement"`
	Session   any               `json:"session"`
	Writer    any               `json:"writer"`
	Offset    any               `json:"offset"`
	Tables    []table           `json:"tables"`

	// Level 2 added these fields.
	File   offsets.File   `json:"file,omitzero"`
	Given  []offsets.Hash `json:"given,omitempty"`
	Topics []string       `json:"topics,omitempty"`
	Rested bool           `json:"rested,omitempty"`

	// Marks also contains the notes. Level 4 added it.
	Marks map[string]any `json:"marks,omitempty"`
}

type table struct {
	Version    uint64 `json:"version"`
	Definition any    `json:"definition"`
}

// topic is a state topic as compaction leaves it, and what its records say.
type topic struct {
	Records []record `json:"records"`
	State   any      `json:"state"` // nil where there is none
	Tables  []table  `json:"tables"`
}

type record struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

// plain is a value as JSON has it, whatever type it was of.
func plain(t testing.TB, v any) (out any) {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return parsed(t, text)
}

// parsed is JSON, numbers as they are written.
func parsed(t testing.TB, text []byte) (out any) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&out); err != nil {
		t.Fatal(err)
	}
	return out
}

// unpacked is an archive, in a folder of the test.
func unpacked(t testing.TB, release released.Release, name string) *kept {
	t.Helper()
	k := &kept{dir: t.TempDir()}
	packed, err := os.ReadFile(fixturePath(release, name+".tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	if err := unpack(k.dir, packed); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	text, err := os.ReadFile(filepath.Join(k.dir, "kept.json"))
	if err != nil {
		t.Fatal(err)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(k); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return k
}

func unpack(dir string, packed []byte) error {
	z, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return err
	}
	for archive := tar.NewReader(z); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		path, err := filepath.Localize(filepath.ToSlash(filepath.Clean(h.Name)))
		if err != nil {
			return fmt.Errorf("%s: %w", h.Name, err)
		}
		path = filepath.Join(dir, path)
		text, err := io.ReadAll(archive)
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, text, 0o600)); err != nil {
			return err
		}
	}
}

// pack makes the archive of a folder, without what its files are on this machine.
func pack(t testing.TB, dir string, release released.Release, name string) {
	t.Helper()
	var packed bytes.Buffer
	z, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		t.Fatal(err)
	}
	archive := tar.NewWriter(z)
	files := os.DirFS(dir)
	err = fs.WalkDir(files, ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := fs.ReadFile(files, path)
		if err != nil {
			return err
		}
		if err := archive.WriteHeader(&tar.Header{Name: path, Mode: 0o600, Size: int64(len(text))}); err != nil {
			return err
		}
		_, err = archive.Write(text)
		return err
	})
	if err := errors.Join(err, archive.Close(), z.Close(), os.MkdirAll(fixturePath(release, ""), 0o755)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(fixturePath(release, name+".tar.gz"), packed.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %d bytes", name, packed.Len())
}
