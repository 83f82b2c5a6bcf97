package daemon

import (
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
	"cdcd/offsets"
	"cdcd/source"
)

// How long raft and Kafka may take to answer, and a stopped connector to end. A node alone elects itself at once.
const (
	raftTimeout  = 10 * time.Second
	kafkaTimeout = 8 * time.Second
	stopTimeout  = 15 * time.Second
)

// StoredConnector is what raft and Kafka have stored of one connector: its offsets and its table
// versions. It is for an operator to inspect, or to edit while the connector does not run.
type StoredConnector struct {
	store    offsetStore
	close    func() error
	config   config.Config
	settings Settings
	offsets  connector.Offsets // once looked at
	level    offsets.Level     // the cluster's level, read with the offsets
	client   *cluster.Client   // of a cluster that runs, else nil
}

// offsetStore is what the cluster knows of a connector, for an operator to see and to
// decide.
type offsetStore interface {
	Load(ctx context.Context) (cluster.Stored, error)
	Session(ctx context.Context, p offsets.Producer, above offsets.SessionID) (offsets.SessionID, error)
	Reset(ctx context.Context, o offsets.Offset) error
	tableStore
}

// tableStore is what the cluster knows of the tables of a connector.
type tableStore interface {
	History(ctx context.Context) ([]cluster.Kept, error)
	// Forget and PutTables need a session.
	Forget(ctx context.Context, v offsets.TableVersion) error
	PutTables(ctx context.Context, tables []cluster.Table) error
}

// Inspect opens a connector for reading. Path names cdcd.yaml.
func Inspect(ctx context.Context, path, name string, log *zap.Logger) (*StoredConnector, error) {
	sc, err := openStored(ctx, path, name, true, log)
	if err != nil {
		return nil, err
	}
	if err := sc.load(ctx); err != nil {
		return nil, errors.Join(err, sc.Close())
	}
	return sc, nil
}

// Edit is [Inspect] for a caller that changes something. It refuses a connector that runs.
func Edit(ctx context.Context, path, name string, log *zap.Logger) (*StoredConnector, error) {
	sc, err := openStored(ctx, path, name, false, log)
	if err != nil {
		return nil, err
	}
	if err = sc.waitStopped(ctx); err == nil {
		err = sc.load(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, sc.Close())
	}
	return sc, nil
}

// Name returns the connector's name.
func (sc *StoredConnector) Name() string { return sc.config.Name }

// Offsets returns what raft and Kafka held when the connector was opened.
func (sc *StoredConnector) Offsets() connector.Offsets { return sc.offsets }

// Online tells whether a running cluster answers. Otherwise the data folder of a single
// node is open, and its daemon does not run.
func (sc *StoredConnector) Online() bool { return sc.client != nil }

// Close releases the data folder, or the connection to the cluster.
func (sc *StoredConnector) Close() error { return sc.close() }

// openStored finds a connector. Of a node that is alone the daemon does not run, and its
// data folder is opened; of several nodes the cluster runs. References of other
// connectors may lead nowhere here: a shell has not what the daemon's supervisor gives.
func openStored(ctx context.Context, path, name string, readOnly bool, log *zap.Logger) (*StoredConnector, error) {
	cfg, err1 := LoadConfig(path)
	files, refused, _, err2 := loadConnectors(cfg.Connectors, path)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	file, err := find(files, name)
	if err != nil || refused.name(name) {
		return nil, errors.Join(err, refused.err())
	}
	if readOnly { // the database is not asked
		delete(file.Config, "database.password")
	}
	s, err := NewSettings(cfg, []configfile.Connector{file}, zap.NewNop()) // the daemon's log has the warnings
	if err != nil {
		return nil, err
	}
	s.Kafka.Logger = log
	sc := &StoredConnector{config: s.connectors[0], settings: s}
	if len(s.Config.Cluster.Peers) > 1 {
		err = sc.dial(ctx, s.Config)
	} else {
		err = sc.open(ctx, s.Config, log)
	}
	return sc, err
}

// dial has the running cluster answer.
func (sc *StoredConnector) dial(ctx context.Context, c Config) error {
	client, err := cluster.Dial(ctx, c.ClusterConfig())
	if err != nil {
		return err
	}
	sc.client, sc.store, sc.close = client, client.Store(sc.config.Name), client.Close
	return nil
}

// open starts raft on the data folder of a node that is alone.
func (sc *StoredConnector) open(ctx context.Context, c Config, log *zap.Logger) error {
	node, err := openNode(ctx, c, log)
	if err != nil {
		return err
	}
	var placed offsets.Generation
	node.Read(func(s *offsets.State) { placed = s.Generation(sc.config.Name) })
	sc.store, sc.close = node.Store(sc.config.Name, placed), node.Close
	return nil
}

func find(all []configfile.Connector, name string) (configfile.Connector, error) {
	var names []string
	for _, c := range all {
		if c.Name == name {
			return c, nil
		}
		names = append(names, c.Name)
	}
	return configfile.Connector{}, fmt.Errorf("--connector: there is no connector %q; there are: %s", name, strings.Join(names, ", "))
}

// openNode starts raft on the data folder of a node that is alone. A folder that
// no daemon has used is not made into one.
func openNode(ctx context.Context, c Config, log *zap.Logger) (*cluster.Node, error) {
	if _, err := os.Stat(filepath.Join(c.Node.Data, "node.json")); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("node.data %s is not the data folder of a node: no daemon has run on it", c.Node.Data)
	}
	cfg := c.ClusterConfig()
	cfg.Logger = log.Named("cluster")
	node, err := cluster.Open(ctx, cfg)
	if errors.Is(err, cluster.ErrLocked) {
		return nil, fmt.Errorf("%w. Stop the daemon first; while it runs, /status shows where its connectors stand", err)
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, raftTimeout)
	defer cancel()
	if err := node.WaitLeader(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("wait for raft: %w", err), node.Close())
	}
	return node, nil
}

// load reads the offsets from raft and Kafka. A Kafka that does not answer is no
// error.
func (sc *StoredConnector) load(ctx context.Context) error {
	known, err := sc.known(ctx)
	if err != nil {
		return err
	}
	sc.level = known.Level
	sc.offsets = connector.Offsets{Connector: sc.config.Name, Delivery: sc.config.Delivery, Raft: storedOf(known)}
	ctx, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	sc.offsets.Kafka, sc.offsets.Unread = sc.settings.target(sc.config).Peek(ctx)
	return nil
}

func (sc *StoredConnector) known(ctx context.Context) (cluster.Stored, error) {
	ctx, cancel := context.WithTimeout(ctx, raftTimeout)
	defer cancel()
	return sc.store.Load(ctx)
}

// waitStopped makes sure that no node of a running cluster writes for the
// connector. It waits for one that was stopped, and has not ended yet.
func (sc *StoredConnector) waitStopped(ctx context.Context) error {
	if sc.client == nil {
		return nil // the data folder is ours
	}
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	return Admin{sc.client}.awaitEnded(ctx, sc.config.Name)
}

// PlanReset returns the state to store, after the server was asked for a position.
func (sc *StoredConnector) PlanReset(ctx context.Context, to connector.Target) (event.State, error) {
	var place event.Position
	switch to {
	case connector.ToLast, connector.ToKafka, connector.ToNow:
	default:
		var err error
		if place, err = source.Locate(ctx, sc.config.Source(), string(to)); err != nil {
			return event.State{}, err
		}
	}
	return sc.offsets.Reset(to, place)
}

// Reset stores the state in a session of the operator's own, which is without a
// producer: that is what makes it count.
func (sc *StoredConnector) Reset(ctx context.Context, s event.State) error {
	if err := sc.openSession(ctx); err != nil {
		return err
	}
	return sc.storeState(ctx, s)
}

// storeState stores a state in the operator's session, without the key version if the cluster
// is not finalized.
func (sc *StoredConnector) storeState(ctx context.Context, s event.State) error {
	if sc.level < offsets.Level3 {
		s.Keys = ""
	}
	return sc.store.Reset(ctx, s)
}

// openSession opens the operator's session.
func (sc *StoredConnector) openSession(ctx context.Context) error {
	_, err := sc.store.Session(ctx, offsets.NoProducer, offsets.SessionID(sc.offsets.Above()))
	return err
}
