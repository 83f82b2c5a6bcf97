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

// submittedFile is where a node keeps what it gave to the cluster of its files,
// sealed as it is there.
const submittedFile = "submitted.json"

// submission gives the cluster the connectors of this node's files. A file counts
// when it is new or has changed since this node gave it: what was changed since by
// another node's file, or deleted, stays, and so does whether it was paused. A file
// that is gone changes nothing. A node that does not know what it gave, since its data
// folder is new, takes nothing back either: the cluster knows which files were given.
type submission struct {
	to     registry
	key    property.Key
	data   string // the node's folder
	worker config.Worker
	log    *zap.Logger
	// fullLog is the original logger if log is restricted to errors, otherwise nil.
	fullLog *zap.Logger
	// checks run concurrently, because each may wait for a database server. submit sets it.
	checks *sync.WaitGroup
	// refused are files that may count at a later start: what was given of their
	// connectors is kept until then.
	refused refusals
	// good tells whether a stored configuration that does not open here does elsewhere;
	// nil where there is no other node.
	good func(ctx context.Context, connector string) (bool, error)
}

// registry is what the cluster has of connectors.
type registry interface {
	Read(look func(*offsets.State))
	Apply(ctx context.Context, c offsets.Command) error
}

// submit returns when the cluster has all that is to be given. What the registry
// shows is current. It returns the files that have to wait, because the cluster has a
// good configuration that does not open here, or must be finalized first.
func (s submission) submit(ctx context.Context, files []configfile.Connector) (waiting refusals, err error) {
	before, err := readSubmitted(s.data)
	if err != nil {
		return nil, err
	}
	s.checks = new(sync.WaitGroup)
	defer s.checks.Wait()
	given := map[string]json.RawMessage{}
	for _, f := range files {
		if s.holds(before[f.Name], f) {
			given[f.Name] = before[f.Name]
			s.leave(f)
			continue
		}
		switch config, err := s.give(ctx, f, before[f.Name]); {
		case errors.Is(err, errOtherSecret), errors.Is(err, offsets.ErrLevel):
			waiting = waiting.add(f, err)
			if before[f.Name] != nil {
				given[f.Name] = before[f.Name]
			}
		case err != nil:
			return nil, err
		default:
			given[f.Name] = config
		}
	}
	for name, config := range before {
		if given[name] == nil && s.refused.concern(name) {
			given[name] = config
		}
	}
	return waiting, writeSubmitted(s.data, given)
}

// errOtherSecret means that the cluster has a configuration that opens on other nodes.
var errOtherSecret = errors.New("this node cannot open what the cluster has of the connector, and others can: its cluster.secret is another one")

// holds tells whether a stored configuration is that of a file. One that cannot be
// opened is not: cluster.secret has changed.
func (s submission) holds(config []byte, f configfile.Connector) bool {
	props, err := openConfig(s.key, f.Name, config)
	return err == nil && property.Equal(props, f.Config)
}

func (s submission) known(f configfile.Connector) (config []byte) {
	s.to.Read(func(st *offsets.State) { config = st.Config(f.Name) })
	return config
}

// leave says what becomes of a file that has not changed.
func (s submission) leave(f configfile.Connector) {
	log := s.log.With(zap.String("connector", f.Name))
	if names := property.HasLiteralSecrets(f.Config); s.key.IsZero() && len(names) > 0 {
		log.Warn("an earlier release stored credentials unencrypted; replace them with a reference, or set cluster.secret, and rotate them", zap.Strings("properties", names))
	}
	switch known := s.known(f); {
	case known == nil:
		log.Warn("the connector was deleted, and stays so: to have it again change its file, or start once without it")
	case !s.holds(known, f):
		log.Info("the cluster has another configuration than the connector's file, which this node gave it before and has not changed since",
			zap.Strings("properties", s.changes(known, f)))
	}
}

// give returns what the file comes to, sealed, which is mostly what the cluster has then.
// What this node gave before is nil where it knows of nothing.
func (s submission) give(ctx context.Context, f configfile.Connector, before []byte) ([]byte, error) {
	known := s.known(f)
	if known != nil && s.holds(known, f) {
		return known, nil
	}
	if known != nil && s.good != nil {
		if _, err := openConfig(s.key, f.Name, known); err != nil {
			good, err := s.good(ctx, f.Name)
			if err != nil {
				return nil, err
			}
			if good {
				return nil, errOtherSecret
			}
		}
	}
	config, err := sealConfig(s.key, f.Name, f.Config)
	if err != nil {
		return nil, err
	}
	log := s.log.With(zap.String("connector", f.Name), zap.Strings("properties", s.changes(known, f)))
	if known != nil && s.outdated(f, known, before) {
		log.Warn("the connector's file is left alone: the cluster had this configuration before, and has a newer one; change the file to make it count")
		return config, nil
	}
	if err := s.checkFileLevel(f, known); err != nil {
		return nil, err
	}
	if known != nil {
		log.Info("the connector's file replaces the configuration in the cluster")
	}
	change := readConfigChange(s.to, s.key, s.worker, f.Name, f.Config)
	if err := s.to.Apply(ctx, offsets.PutConnector{Connector: f.Name, Config: config, File: s.origin(f, known)}); err != nil {
		return nil, fmt.Errorf("give connector %s to the cluster: %w", f.Name, err)
	}
	s.checks.Go(func() { change.warnAddedTables(ctx, cmp.Or(s.fullLog, s.log)) })
	return config, nil
}

func readSubmitted(data string) (given map[string]json.RawMessage, err error) {
	path := filepath.Join(data, submittedFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &given); err != nil {
		return nil, fmt.Errorf("%s is damaged; without it every connector's file counts as new: %w", path, err)
	}
	return given, nil
}

func writeSubmitted(data string, given map[string]json.RawMessage) error {
	text, err := json.Marshal(given)
	if err != nil {
		return err
	}
	return cluster.WriteFile(data, submittedFile, text)
}

// ForgetSubmitted has every file count as new at the next start.
func ForgetSubmitted(data string) error {
	err := os.Remove(filepath.Join(data, submittedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
