package daemon

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// isOutdated reports whether a connector file holds a configuration that the cluster has since
// replaced. A deliberate revert is an exception: if this node submitted the current
// configuration, a later edit of its file is never outdated.
func (s submission) isOutdated(f configfile.Connector, stored, before []byte) (outdated bool) {
	s.registry.Read(func(st *offsets.State) { outdated = st.Outdated(f.Name, s.key.Digest(f.Name, f.Config)) })
	if !outdated || before == nil {
		return outdated
	}
	return !s.equalConfigs(f.Name, before, stored)
}

// equalConfigs reports whether two encrypted configurations exist, decrypt and are equal.
func (s submission) equalConfigs(name string, a, b []byte) bool {
	props, err := openConfig(s.key, name, b)
	return err == nil && s.matchesFile(a, configfile.Connector{Name: name, Config: props})
}

func (s submission) canDecrypt(name string, config []byte) bool {
	_, err := openConfig(s.key, name, config)
	return err == nil
}

// fileOrigin returns the data that the cluster needs to recognize outdated connector files
// later: the file's name, its digest, and the digest of the replaced configuration. It returns
// nil if the configuration is not from a file, or if older nodes might be unable to read this
// data.
func (s submission) fileOrigin(f configfile.Connector, stored []byte) *offsets.File {
	if f.Path == "" || levelOf(s.registry) < offsets.Level2 {
		return nil
	}
	from := &offsets.File{Name: strings.ToValidUTF8(filepath.Base(f.Path), "?"), Digest: s.key.Digest(f.Name, f.Config)}
	if stored == nil {
		return from
	}
	if replaced, err := openConfig(s.key, f.Name, stored); err == nil {
		from.Replaces = s.key.Digest(f.Name, replaced)
	}
	return from
}

// changedProperties returns the names of the properties that differ between a file and a stored
// configuration, or nil if decryption fails.
func (s submission) changedProperties(config []byte, f configfile.Connector) []string {
	props, err := openConfig(s.key, f.Name, config)
	if err != nil {
		return nil
	}
	return property.Changes(props, f.Config)
}

// errStoredOutdated means that this node does not run a connector, because the stored configuration
// would skip tables or publish columns against an edit that cannot be stored yet.
var errStoredOutdated = problem.New("file.outdated", "this node does not run the stored configuration, because the connector's file selects other tables or columns; "+
	"run cdcd cluster finalize, or remove the properties that need it from the file")

// markOutdated adds errStoredOutdated to the reason why a file was not stored, if the file only
// waits for cdcd cluster finalize and changes which data is published.
func (s submission) markOutdated(err error, f configfile.Connector, stored []byte) error {
	if errors.Is(err, offsets.ErrLevel) && slices.ContainsFunc(s.changedProperties(stored, f), selectsData) {
		return fmt.Errorf("%w\n%w", err, errStoredOutdated)
	}
	return err
}

// selectsData reports whether a property selects tables, or hides columns or their values.
func selectsData(name string) bool {
	return slices.Contains(filterProperties, name) || (strings.HasPrefix(name, "column.") && !strings.HasPrefix(name, "column.propagate."))
}
