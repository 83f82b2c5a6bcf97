package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// submittedFile records the configurations that this node has submitted from its connector
// files, with secrets encrypted as in the cluster.
const submittedFile = "submitted.json"

// submission stores this node's connector files in the cluster.
//
// A file is applied only if it is new or has changed since this node last submitted it.
// Restarting a node therefore does not undo a later update, deletion or pause of the connector.
// Removing a file changes nothing, unless the directory is watched.
//
// A node with a new data directory has no record of its submissions, but it undoes nothing either,
// because the cluster also records which files were submitted.
type submission struct {
	registry registry
	node     *cluster.Node // provides the schema history, for files with contracts
	key      property.Key
	dataDir  string
	worker   config.Worker
	log      *zap.Logger
	// fullLog holds the original logger during retries, because s.log then logs only errors.
	// fullLog is nil in the first attempt.
	fullLog *zap.Logger
	// rejected lists the invalid connector files. Their entries stay in submitted.json, so that
	// a repaired file is not mistaken for a new one at a later start.
	rejected rejectedFiles
	// decryptsElsewhere reports whether other nodes can decrypt a stored configuration that
	// this node cannot. It is nil if there are no other nodes.
	decryptsElsewhere func(ctx context.Context, connector string) (bool, error)
	// peers is nil unless the directory is watched. If it is set, removed files stay in
	// submitted.json until the [watcher] has deleted their connectors.
	peers     *filePeers
	reloading bool // the unchanged files were already logged at startup
}

// registry reads and changes the connectors stored in the cluster.
type registry interface {
	Read(read func(*offsets.State))
	Apply(ctx context.Context, c offsets.Command) error
}

// changedConnectors returns the names of the connectors whose files are new or were edited
// since this node last submitted them. After cluster.secret changes, files with encrypted
// values also count as edited. If submitted.json is unreadable, it returns all names and the
// error.
func (s submission) changedConnectors(files []configfile.Connector) (names []string, err error) {
	before, err := readSubmitted(s.dataDir)
	for _, f := range files {
		if !s.matchesFile(before[f.Name], f) {
			names = append(names, f.Name)
		}
	}
	return names, err
}

// submitFiles stores the new and changed connector files in the cluster. The local raft state
// must be up to date. The result lists the files that were not stored, for one of these reasons:
//   - Only other nodes can decrypt the connector's stored configuration.
//   - The file requires "cdcd cluster finalize" first.
//   - The file changes a published topic incompatibly, or the connector's destination.
//   - The file is too large, or its secrets cannot be encrypted.
//   - The file is watched, and may be stale.
//
// The checks for newly captured tables run in the background, because each may wait for a
// database server. The caller must call checks.Wait, even after an error.
func (s submission) submitFiles(ctx context.Context, files []configfile.Connector, checks *sync.WaitGroup) (waiting rejectedFiles, err error) {
	before, err := readSubmitted(s.dataDir)
	if err != nil {
		return nil, err
	}
	submitted := map[string]json.RawMessage{}
	for _, f := range files {
		if s.matchesFile(before[f.Name], f) && !s.isReplacedByFile(f) {
			submitted[f.Name] = before[f.Name]
			s.logUnchangedFile(f)
			continue
		}
		switch config, err := s.submitFile(ctx, f, before[f.Name], checks); {
		case errors.Is(err, errOtherSecret), errors.Is(err, offsets.ErrLevel), errors.Is(err, errContractEdit), errors.Is(err, errDestinationEdit),
			errors.Is(err, errUnstorable), errors.Is(err, errFilesDiffer):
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
		if submitted[name] == nil && (s.peers != nil || s.rejected.mayDefine(name)) {
			submitted[name] = config
		}
	}
	if s.reloading && maps.EqualFunc(before, submitted, slices.Equal) {
		return waiting, nil
	}
	return waiting, writeSubmitted(s.dataDir, submitted)
}

// errOtherSecret means that only other nodes can decrypt a stored configuration.
var errOtherSecret = problem.New("node.secret", "this node cannot decrypt the connector's stored configuration, because its cluster.secret differs from that of the other nodes; set the same one on all nodes")

// matchesFile reports whether a stored configuration equals a file. It returns false if
// decryption fails, which means that cluster.secret has changed.
func (s submission) matchesFile(config []byte, f configfile.Connector) bool {
	props, err := openConfig(s.key, f.Name, config)
	return err == nil && property.Equal(props, f.Config)
}

func storedConfig(r registry, name string) (sealed []byte) {
	r.Read(func(s *offsets.State) { sealed = s.Config(name) })
	return sealed
}

// logUnchangedFile handles a connector file that this node has already submitted. It logs if
// the connector has since been deleted or reconfigured, and warns about unencrypted
// credentials.
func (s submission) logUnchangedFile(f configfile.Connector) {
	if s.reloading {
		return
	}
	log := s.log.With(zap.String("connector", f.Name))
	if names := property.HasLiteralSecrets(f.Config); s.key.IsZero() && len(names) > 0 {
		log.Warn("an earlier release stored credentials unencrypted; rotate the credentials, and either use a ${...} reference for them or set cluster.secret", zap.Strings("properties", names))
	}
	switch stored := storedConfig(s.registry, f.Name); {
	case stored == nil:
		log.Warn("ignoring the file of a deleted connector; to recreate the connector, change the file or start the node once without the file")
	case !s.matchesFile(stored, f):
		log.Info("keeping the stored configuration: the connector file is different, but has not been edited since this node submitted the file",
			zap.Strings("properties", s.changedProperties(stored, f)))
	}
}

// submitFile stores a connector file in the cluster, unless that would undo a newer change. It
// returns the file's configuration with its secrets encrypted. The before argument is the
// configuration that this node last submitted, or nil.
func (s submission) submitFile(ctx context.Context, f configfile.Connector, before []byte, checks *sync.WaitGroup) ([]byte, error) {
	stored := storedConfig(s.registry, f.Name)
	if stored != nil && s.matchesFile(stored, f) {
		return stored, nil
	}
	if stored != nil && s.decryptsElsewhere != nil && !s.canDecrypt(f.Name, stored) {
		decrypts, err := s.decryptsElsewhere(ctx, f.Name)
		if err != nil {
			return nil, err
		}
		if decrypts {
			return nil, errOtherSecret
		}
	}
	config, err := s.sealFile(f)
	if err != nil {
		return nil, err
	}
	rollback, err := s.checkPeers(ctx, f, stored, before)
	if err != nil {
		return nil, err
	}
	log := s.log.With(zap.String("connector", f.Name), zap.Strings("properties", s.changedProperties(stored, f)))
	if stored != nil && !rollback && s.isOutdated(f, stored, before) {
		log.Warn("ignoring an outdated connector file, because the cluster has a newer configuration; change the file to apply it")
		return config, nil
	}
	if err := cmp.Or(s.checkDestination(f), s.checkFileLevel(f, stored)); err != nil {
		return nil, s.markOutdated(err, f, stored)
	}
	if err := s.checkContractEdit(ctx, f); err != nil {
		return nil, err
	}
	if stored != nil {
		log.Info("the connector's file replaces the configuration in the cluster")
	}
	change := readConfigChange(s.registry, s.key, s.worker, f.Name, f.Config)
	if err := change.noteReplaced(ctx, s.registry); err != nil {
		return nil, fmt.Errorf("store the previous table lists and topic names of connector %s: %w", f.Name, err)
	}
	if err := s.registry.Apply(ctx, offsets.PutConnector{Connector: f.Name, Config: config, File: s.fileOrigin(f, stored)}); err != nil {
		return nil, fmt.Errorf("submit connector %s to the cluster: %w", f.Name, err)
	}
	checks.Go(func() { change.warnAddedTables(ctx, cmp.Or(s.fullLog, s.log)) })
	return config, nil
}

// errUnstorable means that a valid connector file cannot be written to the raft log.
var errUnstorable = problem.New("file.unstorable", "cannot store the configuration")

// sealFile encrypts a file's secrets, and checks the result against the limits of the raft log.
func (s submission) sealFile(f configfile.Connector) ([]byte, error) {
	config, err := sealConfig(s.key, f.Name, f.Config)
	if err == nil {
		_, err = offsets.Encode(offsets.PutConnector{Connector: f.Name, Config: config, File: s.fileOrigin(f, nil)})
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", f.Path, errUnstorable, err)
	}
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
