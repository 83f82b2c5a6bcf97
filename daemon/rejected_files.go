package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"cdcd/api"
	"cdcd/connector"
	"cdcd/connector/configfile"
)

// rejectedFiles lists the connector files that cannot be used, with one entry for each
// connector. The daemon runs without them.
type rejectedFiles []rejectedFile

type rejectedFile struct {
	connector string // empty if the file names no connector
	file      string
	err       error // every reason for the rejection, joined
}

func (r rejectedFile) equal(other rejectedFile) bool {
	return r.connector == other.connector && r.file == other.file && r.err.Error() == other.err.Error()
}

// without returns the entries that are not in known.
func (all rejectedFiles) without(known rejectedFiles) rejectedFiles {
	return slices.DeleteFunc(slices.Clone(all), func(r rejectedFile) bool { return slices.ContainsFunc(known, r.equal) })
}

// add records an error for a file and returns the updated list.
func (all rejectedFiles) add(f configfile.Connector, err error) rejectedFiles {
	if i := slices.IndexFunc(all, func(r rejectedFile) bool { return f.Name != "" && r.connector == f.Name }); i >= 0 {
		all[i].err = errors.Join(all[i].err, err)
		return all
	}
	return append(all, rejectedFile{f.Name, filepath.Base(f.Path), err})
}

// joinErrors returns the errors of all files, or nil if the list is empty.
func (all rejectedFiles) joinErrors() error {
	var errs []error
	for _, r := range all {
		errs = append(errs, r.err)
	}
	return errors.Join(errs...)
}

// causedBy returns the files whose error matches one of the causes.
func (all rejectedFiles) causedBy(causes ...error) rejectedFiles {
	return slices.DeleteFunc(slices.Clone(all), func(r rejectedFile) bool {
		return !slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(r.err, cause) })
	})
}

func (all rejectedFiles) connectorNames() (names []string) {
	for _, r := range all {
		names = append(names, r.connector)
	}
	return names
}

// hasConnector reports whether one of the files names the connector.
func (all rejectedFiles) hasConnector(connector string) bool {
	return slices.ContainsFunc(all, func(r rejectedFile) bool { return r.connector == connector })
}

// mayDefine reports whether a rejected file might define the connector: either the file names
// it, or no connector name could be read from the file.
func (all rejectedFiles) mayDefine(connector string) bool {
	return all.hasConnector("") || all.hasConnector(connector)
}

func (all rejectedFiles) logErrors(log *zap.Logger) {
	for _, r := range all {
		log.Error("skipping an invalid connector file; fix it, and restart the node unless connectors.watch is set",
			zap.String("connector", cmp.Or(r.connector, r.file)), zap.Error(r.err))
	}
}

// listRejectedFiles returns the invalid files, and those that the cluster has refused.
func (d *Daemon) listRejectedFiles() (all rejectedFiles) {
	for _, files := range []*rejectedFiles{d.rejected.Load(), d.deferred.Load()} {
		if files != nil {
			all = append(all, *files...)
		}
	}
	return all
}

// addComponents lists each rejected file in /readyz and /status as a failed connector. If the
// cluster already stores a configuration for that connector, the file gets its own entry
// instead, so that the connector's real status stays visible.
func (all rejectedFiles) addComponents(parts map[string]api.Component, isStored func(connector string) bool) {
	for _, r := range all {
		if r.connector != "" && isStored(r.connector) {
			parts["file of "+ConnectorPrefix+r.connector] = failedComponent{fmt.Errorf("the file was rejected, so the stored configuration remains in use: %w", r.err)}
			continue
		}
		parts[ConnectorPrefix+cmp.Or(r.connector, r.file)] = ConnectorComponent{connector.Run{
			Status: connector.Status{Phase: connector.Failed, Err: r.err}, LagSeconds: -1,
		}}
	}
}
