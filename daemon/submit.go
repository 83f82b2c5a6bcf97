package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// submittedFile records the configurations that this node has submitted from its connector
// files, with secrets encrypted as in the cluster.
const submittedFile = "submitted.json"

// submission stores this node's connector files in the cluster.
//
// A file is applied only if it is new or has changed since this node last submitted it. A later
// change from another node's file, a deletion and a pause therefore stay in effect. Removing a
// file changes nothing. A node with a new data directory has no record of its submissions, but
// it reverts nothing either, because the cluster records which files were submitted.
type submission struct {
	registry registry
	key      property.Key
	dataDir  string
	worker   config.Worker
	log      *zap.Logger
	// fullLog is the original logger if log is restricted to errors, otherwise nil.
	fullLog *zap.Logger
	// checks run concurrently, because each may wait for a database server. submit sets it.
	checks *sync.WaitGroup
	// rejected lists the files that may be valid at a later start. The record of their previous
	// submission is kept until then.
	rejected rejectedFiles
	// decryptsElsewhere reports whether other nodes can decrypt a stored configuration that
	// this node cannot. It is nil if there are no other nodes.
	decryptsElsewhere func(ctx context.Context, connector string) (bool, error)
}

// registry reads and changes the connectors stored in the cluster.
type registry interface {
	Read(read func(*offsets.State))
	Apply(ctx context.Context, c offsets.Command) error
}

// submitFiles stores the new and changed files in the cluster. The registry must be up to date.
// It returns the files that must wait, either because this node cannot decrypt a valid stored
// configuration or because the cluster is not finalized.
func (s submission) submitFiles(ctx context.Context, files []configfile.Connector) (waiting rejectedFiles, err error) {
	before, err := readSubmitted(s.dataDir)
	if err != nil {
		return nil, err
	}
	s.checks = new(sync.WaitGroup)
	defer s.checks.Wait()
	submitted := map[string]json.RawMessage{}
	for _, f := range files {
		if s.matchesFile(before[f.Name], f) {
			submitted[f.Name] = before[f.Name]
			s.logUnchangedFile(f)
			continue
		}
		switch config, err := s.submitFile(ctx, f, before[f.Name]); {
		case errors.Is(err, errOtherSecret), errors.Is(err, offsets.ErrLevel):
			waiting = waiting.add(f, err)
			if before[f.Name] != nil {
				submitted[f.Name] = before[f.Name]
			}
		case err != nil:
			return nil, err
		default:
			submitted[f.Name] = config
		}
	}
	for name, config := range before {
		if submitted[name] == nil && s.rejected.mayDefine(name) {
			submitted[name] = config
		}
	}
	return waiting, writeSubmitted(s.dataDir, submitted)
}

// errOtherSecret means that only other nodes can decrypt a stored configuration.
var errOtherSecret = errors.New("this node cannot decrypt the connector's stored configuration: its cluster.secret differs from that of the other nodes")

// matchesFile reports whether a stored configuration equals a file. It returns false if
// decryption fails, which means that cluster.secret has changed.
func (s submission) matchesFile(config []byte, f configfile.Connector) bool {
	props, err := openConfig(s.key, f.Name, config)
	return err == nil && property.Equal(props, f.Config)
}

func (s submission) storedConfig(f configfile.Connector) (config []byte) {
	s.registry.Read(func(st *offsets.State) { config = st.Config(f.Name) })
	return config
}

// logUnchangedFile logs how an unchanged file differs from the cluster's state, and warns about
// unencrypted credentials.
func (s submission) logUnchangedFile(f configfile.Connector) {
	log := s.log.With(zap.String("connector", f.Name))
	if names := property.HasLiteralSecrets(f.Config); s.key.IsZero() && len(names) > 0 {
		log.Warn("an earlier release stored credentials unencrypted; replace them with a reference, or set cluster.secret, and rotate them", zap.Strings("properties", names))
	}
	switch stored := s.storedConfig(f); {
	case stored == nil:
		log.Warn("ignoring the file of a deleted connector; to recreate the connector, change the file or start the node once without it")
	case !s.matchesFile(stored, f):
		log.Info("keeping the stored configuration: the connector file differs from it, but has not changed since this node submitted it",
			zap.Strings("properties", s.changedProperties(stored, f)))
	}
}

// submitFile stores a file in the cluster unless it is outdated, and returns the file's sealed
// configuration. before is this node's previous submission, or nil if there is none.
func (s submission) submitFile(ctx context.Context, f configfile.Connector, before []byte) ([]byte, error) {
	stored := s.storedConfig(f)
	if stored != nil && s.matchesFile(stored, f) {
		return stored, nil
	}
	if stored != nil && s.decryptsElsewhere != nil {
		if _, err := openConfig(s.key, f.Name, stored); err != nil {
			decrypts, err := s.decryptsElsewhere(ctx, f.Name)
			if err != nil {
				return nil, err
			}
			if decrypts {
				return nil, errOtherSecret
			}
		}
	}
	config, err := sealConfig(s.key, f.Name, f.Config)
	if err != nil {
		return nil, err
	}
	log := s.log.With(zap.String("connector", f.Name), zap.Strings("properties", s.changedProperties(stored, f)))
	if stored != nil && s.isOutdated(f, stored, before) {
		log.Warn("ignoring an outdated connector file: the cluster has replaced this configuration with a newer one; change the file to apply it")
		return config, nil
	}
	if err := s.checkFileLevel(f, stored); err != nil {
		return nil, err
	}
	if stored != nil {
		log.Info("the connector's file replaces the configuration in the cluster")
	}
	change := readConfigChange(s.registry, s.key, s.worker, f.Name, f.Config)
	if err := s.registry.Apply(ctx, offsets.PutConnector{Connector: f.Name, Config: config, File: s.fileOrigin(f, stored)}); err != nil {
		return nil, fmt.Errorf("submit connector %s to the cluster: %w", f.Name, err)
	}
	s.checks.Go(func() { change.warnAddedTables(ctx, cmp.Or(s.fullLog, s.log)) })
	return config, nil
}

func readSubmitted(data string) (submitted map[string]json.RawMessage, err error) {
	path := filepath.Join(data, submittedFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &submitted); err != nil {
		return nil, fmt.Errorf("%s is damaged; if you delete it, every connector file is treated as new: %w", path, err)
	}
	return submitted, nil
}

func writeSubmitted(data string, submitted map[string]json.RawMessage) error {
	text, err := json.Marshal(submitted)
	if err != nil {
		return err
	}
	return cluster.WriteFile(data, submittedFile, text)
}

// ForgetSubmitted deletes the record of submitted files, so that the next start treats every
// file as new.
func ForgetSubmitted(data string) error {
	err := os.Remove(filepath.Join(data, submittedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
