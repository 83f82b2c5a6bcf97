package daemon

import (
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/problem"
)

// directoryScan is one read of the connectors directory. Its files are parsed, but their
// properties are not validated.
type directoryScan struct {
	files    []configfile.Connector
	rejected rejectedFiles // the files that cannot be parsed
	skipped  []string      // the names of the files that define no connector
	empty    bool          // the directory has no entries, not even hidden ones
	err      error         // why the directory cannot be read
}

// scanConnectors reads the connector directory, if one is configured. path is the location of
// cdcd.yaml.
func scanConnectors(cfg Config, path string) directoryScan {
	c := cfg.Connectors
	if c.Directory == "" {
		return directoryScan{}
	}
	dir, err := c.Reader().Folder(c.Directory, path)
	if err != nil {
		return directoryScan{err: fmt.Errorf("connectors: %w", err)}
	}
	scan := directoryScan{skipped: dir.PassedOver, empty: dir.Empty}
	for _, f := range dir.Connectors {
		if f.Err != nil {
			scan.rejected = scan.rejected.add(f, f.Err)
		} else {
			f.Config = cfg.PinDestination(f.Config)
			scan.files = append(scan.files, f)
		}
	}
	return scan
}

func (scan directoryScan) equal(other directoryScan) bool {
	return scan.empty == other.empty && fmt.Sprint(scan.err) == fmt.Sprint(other.err) && slices.Equal(scan.skipped, other.skipped) &&
		slices.EqualFunc(scan.files, other.files, equalFiles) && slices.EqualFunc(scan.rejected, other.rejected, rejectedFile.equal)
}

func equalFiles(a, b configfile.Connector) bool {
	return a.Name == b.Name && a.Path == b.Path && property.Equal(a.Config, b.Config)
}

func containsFile(files []configfile.Connector, f configfile.Connector) bool {
	return slices.ContainsFunc(files, func(other configfile.Connector) bool { return equalFiles(f, other) })
}

// find returns the file that defines a connector, or nil.
func (scan directoryScan) find(name string) *configfile.Connector {
	if i := slices.IndexFunc(scan.files, func(f configfile.Connector) bool { return f.Name == name }); i >= 0 {
		return &scan.files[i]
	}
	return nil
}

// lacks reports whether a connector certainly has no file, which requires that every file was
// parsed. An empty directory proves nothing, because it may be the mount point of a missing volume.
func (scan directoryScan) lacks(name string) bool {
	return scan.err == nil && !scan.empty && len(scan.rejected) == 0 && scan.find(name) == nil
}

// validate splits the files into valid and invalid ones.
func (scan directoryScan) validate(check func(configfile.Connector) error) (valid []configfile.Connector, rejected rejectedFiles) {
	rejected = slices.Clone(scan.rejected)
	for _, f := range scan.files {
		if err := check(f); err != nil {
			if located := f.LocateProperties(err.Error()); located != err.Error() {
				err = problem.New(problem.Of(err).Code, located)
			}
			rejected = rejected.add(f, fmt.Errorf("%s: %w", f.Path, err))
		}
		if !rejected.hasConnector(f.Name) { // no file of this connector was rejected
			valid = append(valid, f)
		}
	}
	return valid, rejected
}

func (c connectorFiles) logSkipped(log *zap.Logger, skipped []string) {
	switch {
	case len(skipped) == 0:
	case c.allFormats():
		log.Warn("skipping files in the connectors directory that define no connector", zap.Strings("files", skipped))
	default:
		log.Warn("skipping files in the connectors directory that do not end in .json; to read other formats, set connectors: {directory: …, formats: all} in cdcd.yaml", zap.Strings("files", skipped))
	}
}

// errStoreUnavailable means that a connector file could not be validated.
var errStoreUnavailable = problem.New("file.secret-unavailable", "cannot validate the file while a secret store is unavailable")

// checkFile validates a connector file. After any secret store has been unavailable, it returns
// errStoreUnavailable for all files that use secret stores, so that the caller waits only once.
func (s Settings) checkFile(f configfile.Connector, storeUnavailable *bool, log *zap.Logger) error {
	if len(f.Repeated) > 0 {
		log.Warn("the connector file has duplicate properties; using the last value of each", zap.String("connector", f.Name), zap.Strings("properties", f.Repeated))
	}
	for _, w := range f.Warnings {
		log.Warn("connector property", zap.String("connector", f.Name), zap.String("warning", w))
	}
	if *storeUnavailable && s.worker().UsesSecretStore(f.Config) {
		return errStoreUnavailable
	}
	_, err := ParseConnector(log, s.worker(), f.Name, f.Config)
	if property.SaysAway(err) {
		*storeUnavailable = true
		return fmt.Errorf("%w: %w", errStoreUnavailable, err)
	}
	return err
}
