package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/offsets"
)

// Timeouts for raft requests, for Kafka requests, and for a connector to finish stopping.
const (
	raftTimeout  = 10 * time.Second
	kafkaTimeout = 8 * time.Second
	stopTimeout  = 15 * time.Second
)

// StoredConnector gives access to a connector's offsets and table versions in raft and Kafka.
// An operator can inspect them, or edit them while the connector is not running.
type StoredConnector struct {
	store    offsetStore
	close    func() error
	config   config.Config
	settings Settings
	offsets  connector.Offsets // positions in raft and Kafka; set by loadOffsets
	level    offsets.Level     // the cluster's storage format level; set by loadOffsets
	sealed   []byte            // the configuration in raft; set by loadOffsets
	client   *cluster.Client   // nil unless connected to a running cluster

	// The connector's assignment; set by loadOffsets.
	owner      string
	generation offsets.Generation
}

// offsetStore lets an operator's command read and reset a connector's offsets in raft.
type offsetStore interface {
	Load(ctx context.Context) (cluster.Stored, error)
	Session(ctx context.Context, p offsets.Producer, above offsets.SessionID) (offsets.SessionID, error)
	Reset(ctx context.Context, o offsets.Offset) error
	UpdateMarks(ctx context.Context, u mark.Update) error
	tableStore
}

// tableStore reads and edits a connector's table versions in the cluster.
type tableStore interface {
	historyReader
	// Forget and PutTables modify the schema history, so the caller must call Session first.
	Forget(ctx context.Context, v offsets.TableVersion) error
	PutTables(ctx context.Context, tables []cluster.Table) error
}

// Inspect opens a connector's stored offsets and table definitions for reading. The path
// argument is the location of cdcd.yaml.
func Inspect(ctx context.Context, path, name string, log *zap.Logger) (*StoredConnector, error) {
	return openStored(ctx, path, name, true, log)
}

// Edit is like [Inspect], but opens the connector for writing. It fails if the connector is
// running.
func Edit(ctx context.Context, path, name string, log *zap.Logger) (*StoredConnector, error) {
	return openStored(ctx, path, name, false, log)
}

// Name returns the connector's name.
func (sc *StoredConnector) Name() string { return sc.config.Name }

// Offsets returns the offsets that raft and Kafka held when the connector was opened.
func (sc *StoredConnector) Offsets() connector.Offsets { return sc.offsets }

// Online reports whether sc is connected to a running cluster. Otherwise it has opened the data
// directory of a stopped single node.
func (sc *StoredConnector) Online() bool { return sc.client != nil }

// Close releases the data directory or the connection to the cluster.
func (sc *StoredConnector) Close() error { return sc.close() }

// openStored opens a connector's stored state. It resolves only this connector's ${...}
// references, because the operator's shell may lack environment variables that other connectors need.
func openStored(ctx context.Context, path, name string, readOnly bool, log *zap.Logger) (*StoredConnector, error) {
	cfg, err1 := LoadConfig(path)
	scan := scanConnectors(cfg, path)
	files, rejected := scan.files, scan.rejected
	if err := errors.Join(err1, scan.err); err != nil {
		return nil, err
	}
	file, noFile := findConnectorFile(files, name)
	if rejected.hasConnector(name) {
		return nil, errors.Join(noFile, rejected.joinErrors())
	}
	if noFile != nil {
		noFile = errors.Join(noFile, rejected.joinErrors())
	}
	sc := &StoredConnector{config: config.Config{Name: name}}
	err := sc.openStore(ctx, cfg, log)
	parse := func() (err error) {
		if readOnly { // reading needs no database connection
			delete(file.Config, "database.password")
		}
		sc.settings, err = parseSettings(cfg, withoutSinkCheck(cfg.ConnectorWorker()), []configfile.Connector{file}, zap.NewNop()) // the daemon already logs these warnings
		return err
	}
	if err != nil {
		if noFile == nil {
			err = errors.Join(parse(), err)
		}
		return nil, err
	}
	if file, err = sc.chooseConfig(ctx, cfg, file, noFile); err == nil {
		err = parse()
	}
	if err != nil {
		return nil, errors.Join(err, sc.Close())
	}
	sc.config, sc.settings.Kafka.Logger = sc.settings.connectors[0], log
	if readOnly || !sc.Online() { // the lock on the data directory excludes a daemon
		err = sc.loadOffsets(ctx)
	} else {
		err = sc.loadStopped(ctx, Admin{sc.client})
	}
	if err != nil {
		return nil, errors.Join(err, sc.Close())
	}
	return sc, nil
}

// chooseConfig returns the configuration that the connector would run with: its file if that is
// new or validly edited, and otherwise the stored one. noFile is the error if there is no file. The file
// also serves if the stored configuration cannot be decrypted.
func (sc *StoredConnector) chooseConfig(ctx context.Context, cfg Config, file configfile.Connector, noFile error) (configfile.Connector, error) {
	stored, err := sc.loadFromRaft(ctx)
	if err != nil || stored.Config == nil {
		return file, cmp.Or(err, noFile)
	}
	key, keyErr := secretKey(cfg, nil)
	props, err := openConfig(key, sc.Name(), stored.Config)
	if noFile == nil {
		// An unreadable record of the submitted files marks the file as edited.
		edited, _ := submission{key: key, dataDir: cfg.Node.Data}.changedConnectors([]configfile.Connector{file})
		if err != nil {
			return file, nil //nolint:nilerr // the file replaces an unreadable configuration
		}
		if len(edited) > 0 {
			// A reset must remain possible if the history is damaged.
			contracts, _ := readPublishedContracts(ctx, sc.store)
			published := config.Published{Contracts: contracts, Config: props, Keys: stored.Offset.Keys}
			if cfg.ConnectorWorker().CheckContractEdit(published, file.Config) == nil && checkDestinationEdit(sc.Name(), stored.Offset, props, file.Config) == nil {
				return file, nil
			}
		}
	}
	if err != nil {
		return file, cmp.Or(keyErr, err)
	}
	return configfile.Connector{Name: sc.Name(), Path: "the stored configuration", Config: props}, nil
}

// openStore opens the data directory of a stopped single node, or else connects to the cluster.
func (sc *StoredConnector) openStore(ctx context.Context, c Config, log *zap.Logger) error {
	if len(c.Cluster.Peers) > 1 {
		return sc.dial(ctx, c)
	}
	openErr := sc.openDataDir(ctx, c, log)
	if !errors.Is(openErr, cluster.ErrLocked) {
		return openErr
	}
	if err := sc.dial(ctx, c); err != nil {
		return err
	}
	if _, err := sc.loadFromRaft(ctx); err != nil {
		return errors.Join(fmt.Errorf("%w, but the cluster port does not respond: %w; check cluster.listen, or pass --node URL", openErr, err), sc.Close())
	}
	return nil
}

// dial connects to the running cluster.
func (sc *StoredConnector) dial(ctx context.Context, c Config) error {
	client, err := cluster.Dial(ctx, c.ClusterConfig())
	if err != nil {
		return err
	}
	sc.client, sc.store, sc.close = client, client.Store(sc.config.Name), client.Close
	return nil
}

// openDataDir starts raft on the data directory of a single node.
func (sc *StoredConnector) openDataDir(ctx context.Context, c Config, log *zap.Logger) error {
	node, err := openNode(ctx, c, log)
	if err != nil {
		return err
	}
	var generation offsets.Generation
	node.Read(func(s *offsets.State) { generation = s.Generation(sc.config.Name) })
	sc.store, sc.close = node.Store(sc.config.Name, generation), node.Close
	return nil
}

func findConnectorFile(all []configfile.Connector, name string) (configfile.Connector, error) {
	var names []string
	for _, c := range all {
		if c.Name == name {
			return c, nil
		}
		names = append(names, c.Name)
	}
	return configfile.Connector{}, fmt.Errorf("unknown connector %q; available connectors: %s", name, strings.Join(names, ", "))
}

// openNode starts raft on the data directory of a single node. It does not initialize a
// directory that no daemon has used.
func openNode(ctx context.Context, c Config, log *zap.Logger) (*cluster.Node, error) {
	if _, err := os.Stat(filepath.Join(c.Node.Data, "node.json")); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("node.data %s is not a node's data directory: no daemon has run on it; check node.data and the working directory", c.Node.Data)
	}
	cfg := c.ClusterConfig()
	cfg.Logger = log.Named("cluster")
	node, err := cluster.Open(ctx, cfg)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, raftTimeout)
	defer cancel()
	if err := node.WaitLeader(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("wait for the raft leader election: %w", err), node.Close())
	}
	return node, nil
}

// loadOffsets reads the connector's positions from raft and Kafka. If Kafka cannot be read, the
// error is stored in sc.offsets.Unread instead of being returned.
func (sc *StoredConnector) loadOffsets(ctx context.Context) error {
	if err := sc.loadRaftState(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	sc.offsets.Kafka, sc.offsets.Unread = sc.settings.sinkTarget(sc.config).Peek(ctx)
	return nil
}

// loadStopped is like loadOffsets, but fails if the connector is running on any node. If the
// connector is still stopping, it waits.
func (sc *StoredConnector) loadStopped(ctx context.Context, a Admin) error {
	waitCtx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if err := a.awaitEnded(waitCtx, sc.Name()); err != nil {
		return err
	}
	if err := sc.loadOffsets(ctx); err != nil || sc.owner == "" {
		return err
	}
	return explainOutdated(sc.Name())
}

func (sc *StoredConnector) loadRaftState(ctx context.Context) error {
	stored, err := sc.loadFromRaft(ctx)
	if err != nil {
		return err
	}
	sc.level, sc.sealed, sc.owner, sc.generation = stored.Level, stored.Config, stored.Node, stored.Generation
	sc.offsets = connector.Offsets{Connector: sc.config.Name, SinkType: sc.config.SinkType, Delivery: sc.config.Delivery, Raft: convertStored(stored)}
	return nil
}

func (sc *StoredConnector) loadFromRaft(ctx context.Context) (cluster.Stored, error) {
	ctx, cancel := context.WithTimeout(ctx, raftTimeout)
	defer cancel()
	return sc.store.Load(ctx)
}

// PlanReset returns the connector state that resetting the offsets would store, without storing
// it. If the target is an explicit binlog position, it is looked up on the database server.
func (sc *StoredConnector) PlanReset(ctx context.Context, to connector.Target) (event.State, error) {
	plan, err := sc.planner().PlanPosition(ctx, to)
	return plan.State, err
}

// Reset stores s in raft as the state from which the connector resumes. It first registers a
// new connector session that has no Kafka producer. State from such a session overrides the
// position in the Kafka state topic.
func (sc *StoredConnector) Reset(ctx context.Context, s event.State) error {
	return sc.storePlan(ctx, connector.ResetPlan{State: s})
}
