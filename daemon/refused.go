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

// refusals are the connectors' files that cannot be used, one entry for each connector.
// The daemon runs without them.
type refusals []refusal

type refusal struct {
	connector string // "" where the file does not say whose it is
	file      string
	err       error // all problems
}

// add returns the refusals with one more.
func (all refusals) add(f configfile.Connector, err error) refusals {
	if i := slices.IndexFunc(all, func(r refusal) bool { return f.Name != "" && r.connector == f.Name }); i >= 0 {
		all[i].err = errors.Join(all[i].err, err)
		return all
	}
	return append(all, refusal{f.Name, filepath.Base(f.Path), err})
}

// err is nil where nothing is refused.
func (all refusals) err() error {
	var errs []error
	for _, r := range all {
		errs = append(errs, r.err)
	}
	return errors.Join(errs...)
}

// causedBy returns the refusals whose error matches cause.
func (all refusals) causedBy(cause error) refusals {
	return slices.DeleteFunc(slices.Clone(all), func(r refusal) bool { return !errors.Is(r.err, cause) })
}

// connectors returns the names of the connectors.
func (all refusals) connectors() (names []string) {
	for _, r := range all {
		names = append(names, r.connector)
	}
	return names
}

// name tells whether one of the files says that it is a connector's.
func (all refusals) name(connector string) bool {
	return slices.ContainsFunc(all, func(r refusal) bool { return r.connector == connector })
}

// concern tells whether one of the files may be a connector's.
func (all refusals) concern(connector string) bool { return all.name("") || all.name(connector) }

func (all refusals) log(log *zap.Logger) {
	for _, r := range all {
		log.Error("the connector's file is refused; the others run: correct it and restart the node",
			zap.String("connector", cmp.Or(r.connector, r.file)), zap.Error(r.err))
	}
}

// show adds the files to the parts of a node: as a connector that has failed, or, where
// the cluster has the connector, beside it.
func (all refusals) show(parts map[string]api.Component, known func(connector string) bool) {
	for _, r := range all {
		if r.connector != "" && known(r.connector) {
			parts["file of "+ConnectorPrefix+r.connector] = failedComponent{fmt.Errorf("refused, and the configuration that the cluster has stays: %w", r.err)}
			continue
		}
		parts[ConnectorPrefix+cmp.Or(r.connector, r.file)] = ConnectorComponent{connector.Run{
			Status: connector.Status{Phase: connector.Failed, Err: r.err}, LagSeconds: -1,
		}}
	}
}
