package offsets

import (
	"bytes"
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// fileOf is a file with a version of a configuration, that replaces one.
func fileOf(version, replaces string) *File {
	f := &File{Name: "c.json", Digest: HashOf([]byte(version))}
	if replaces != "" {
		f.Replaces = HashOf([]byte(replaces))
	}
	return f
}

// given puts the versions of a configuration, each in place of the one before.
func given(versions ...string) (all []Command) {
	before := ""
	for _, v := range versions {
		all = append(all, PutConnector{"c", []byte(v), fileOf(v, before)})
		before = v
	}
	return all
}

func TestOutdated(t *testing.T) {
	f := func(what, version string, want bool, commands ...Command) {
		t.Helper()
		if got := play(t, commands...).Outdated("c", HashOf([]byte(version))); got != want {
			t.Errorf("%s: %t", what, got)
		}
	}
	f("nothing was given", "1", false)
	f("the present one", "1", false, given("1")...)
	f("the one before", "1", true, given("1", "2")...)
	f("one that never was", "3", false, given("1", "2")...)
	f("the present one, which was there before", "1", false, given("1", "2", "1")...)
	f("the one after it", "2", true, given("1", "2", "1")...)
	f("replaced by no file", "1", true, append(given("1"), PutConnector{"c", []byte("2"), nil})...)
	f("put again by no file", "1", false, append(given("1"), PutConnector{"c", []byte("1"), nil})...)
	f("put by no file, and replaced", "1", true, PutConnector{"c", []byte("1"), nil}, PutConnector{"c", []byte("2"), fileOf("2", "1")})
	f("given unknown, and replaced over HTTP", "1", true, SetLevel{Level2}, PutConnector{"c", []byte("1"), nil}, Configure{"c", []byte("2"), 2, Running, HashOf([]byte("1"))})
	f("deleted", "1", false, append(given("1", "2"), DeleteConnector{"c"})...)
	f("of another connector", "1", false, PutConnector{"d", []byte("1"), fileOf("1", "")}, PutConnector{"d", []byte("2"), fileOf("2", "")})
}

// TestOutdated_RemembersTheNewest: what is stored does not grow for ever.
func TestOutdated_RemembersTheNewest(t *testing.T) {
	var versions []string
	for i := range maxDigests + 1 {
		versions = append(versions, fmt.Sprint(i))
	}
	s := play(t, given(versions...)...)
	if s.Outdated("c", HashOf([]byte("0"))) || !s.Outdated("c", HashOf([]byte("1"))) || len(s.connectors["c"].digests) != maxDigests {
		t.Errorf("%d are remembered", len(s.connectors["c"].digests))
	}
}

var file = rapid.Custom(func(t *rapid.T) *File {
	version := rapid.SampledFrom(append([]string{""}, contents...))
	if v := version.Draw(t, "version"); v != "" {
		return fileOf(v, version.Draw(t, "replaces"))
	}
	return nil
})

// agreesOnFiles looks which files of a connector were given since it was deleted.
func (m *model) agreesOnFiles(s *State, name string) error {
	before, present, seen := &model{}, File{}, map[Hash]bool{}
	for i, c := range m.accepted {
		switch c := c.(type) {
		case PutConnector:
			if c.Connector != name {
				break
			}
			if !bytes.Equal(c.Config, before.config(name)) {
				present = File{}
			}
			if c.File != nil {
				present = *c.File
				seen[c.File.Digest], seen[c.File.Replaces] = true, true
			}
		case DeleteConnector:
			if c.Connector == name {
				present, seen = File{}, map[Hash]bool{}
			}
		}
		before.accept(m.at[i], c)
	}
	if s.File(name) != present {
		return fmt.Errorf("the file of %s is %+v, not %+v", name, s.File(name), present)
	}
	for _, content := range contents {
		h := HashOf([]byte(content))
		if want := seen[h] && h != present.Digest; s.Outdated(name, h) != want {
			return fmt.Errorf("that %s of %s is outdated: %t", content, name, !want)
		}
	}
	return nil
}
