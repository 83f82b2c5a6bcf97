package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/event"
)

// stage is the point at which a move begins or continues.
type stage int

const (
	loadStage stage = iota
	resumeStage
	catchUpStage
)

// plan reports the differences and returns the next stage, or the reasons that block the move. It
// changes neither side.
func (m *move) plan(ctx context.Context) (stage, error) {
	for _, step := range []func(context.Context) error{m.observe, m.origin.inspect, m.convertConfig, m.openDatabase, m.checkStates} {
		if err := step(ctx); err != nil {
			return 0, err
		}
	}
	if m.target.mayPublish() {
		m.reportIgnoredOverrides()
		return catchUpStage, m.recheckExport(ctx)
	}
	at, err := m.origin.readOffset(ctx)
	if err != nil {
		return 0, err
	}
	if m.isReadyToResume(at) {
		return resumeStage, nil
	}
	if err := m.origin.planStop(ctx); err != nil {
		return 0, err
	}
	m.reportSettings()
	b, err := m.checkOffset(ctx, at)
	if err := m.checkTargetOffset(ctx, cmp.Or(b.start, at)); err != nil {
		return 0, err
	}
	if err == nil {
		m.note(Carries, "the offset, currently %s", b.start)
	} else {
		err = errors.Join(err, m.explainStalledSource(ctx))
	}
	if at.GTIDs == "" && m.Set[hostname]+m.Set[port] != "" {
		m.note(Warning, "the offset has no GTIDs, so the new address must lead to the same server; on another one, changes would be lost or repeated")
	}
	return loadStage, errors.Join(err, m.checkRecords(ctx), m.redact(m.Check(ctx, m.target.name, m.config)))
}

func (m *move) reportIgnoredOverrides() {
	for _, name := range slices.Sorted(maps.Keys(m.Set)) {
		if m.Set[name] != m.target.config[name] {
			m.note(Warning, "--set does not change %s, because the connector is already on %s; change it there", property.PublicName(name), m.target.label)
		}
	}
}

// explainStalledSource returns the remedy if waiting cannot advance the source's offset.
func (m *move) explainStalledSource(ctx context.Context) error {
	switch {
	case m.Export != nil && m.source.status.isStopped():
		return fmt.Errorf("the offset cannot advance, because the connector on %s is not running; recreate it on a worker with the offsets topic above, and export it again", m.source.label)
	case m.source.status.hasFailed() && m.canResumeTarget(ctx):
		return fmt.Errorf("the connector on %s has failed; fix it, or stop it and resume the one on %s without changing its offset, which repeats every change since that one stopped", m.source.label, m.target.label)
	case m.source.status.hasFailed() || m.originalState() != running:
		return fmt.Errorf("the offset cannot advance, because the connector on %s is not running; resume or restart it first", m.source.label)
	}
	return nil
}

// canResumeTarget reports whether the target has a final configuration and an offset. Without an
// offset, it would skip the changes that the source has not published.
func (m *move) canResumeTarget(ctx context.Context) bool {
	if !m.target.hasFinalConfig() {
		return false
	}
	at, err := m.target.readOffset(ctx, m.prefix)
	return err == nil && !at.isZero()
}

func (m *move) observe(ctx context.Context) error {
	// During a rebalance, the status does not show whether the target is stopped.
	if err := errors.Join(m.origin.refresh(ctx), m.target.observe(ctx, unassigned, "RESTARTING")); err != nil {
		return err
	}
	m.prefix = property.TopicPrefix(m.source.config)
	switch {
	case m.source.config == nil:
		return fmt.Errorf("%s has no connector with this name; check the spelling", m.source.label)
	case m.source.isLoading():
		return fmt.Errorf("the connector on %s has the temporary configuration of a move, and publishes nothing; repeat that move, or stop it and resume the one on %s", m.source.label, m.target.label)
	}
	return checkClass(m.source.config)
}

// checkKafkaCluster compares the IDs of the two sides' Kafka clusters.
func (m *move) checkKafkaCluster(connect, cdcd string) error {
	const brokers = "producer.override.bootstrap.servers"
	if connect != "" && cdcd != "" && connect != cdcd && m.source.config[brokers]+m.Set[brokers] == "" {
		return fmt.Errorf("cdcd uses the Kafka cluster %s, but Kafka Connect uses %s; correct the brokers in cdcd.yaml, or pass --set %s=BROKERS", cdcd, connect, brokers)
	}
	return nil
}

func (m *move) convertConfig(context.Context) error {
	m.config = maps.Clone(m.source.config)
	m.applyOverrides(m.config)
	if property.TopicPrefix(m.config) != m.prefix {
		return errors.New("--set cannot change topic.prefix, because the offset belongs to it")
	}
	if name := findMasked(m.config); name != "" {
		return fmt.Errorf("%s masks %s; use an administrator's credentials, or pass the value with --set", m.source.label, name)
	}
	if strings.Contains(strings.ToLower(m.config[snapshotMode]), "recovery") {
		m.config[snapshotMode] = "no_data" // recovery would reload the definitions at every start
	}
	m.carryOver()
	if err := m.direction.convert(m.config); err != nil {
		return err
	}
	public := property.Mask(m.config)
	for _, name := range m.carried { // Mask hides every option of a transform
		public[name] = m.config[name]
	}
	m.note(Carries, "the topics with the prefix %s, keys from %s and values from %s", m.prefix, simpleName(public[keyConverter]), simpleName(public[valueConverter]))
	for _, name := range property.Changes(m.source.config, m.config) {
		if value, set := public[name]; set {
			m.note(Differs, "sets %s=%s", name, value)
		} else if name != offsetProperty {
			m.note(Differs, "removes %s", name)
		}
	}
	return nil
}

func (m *move) applyOverrides(props property.Map) {
	for name, value := range m.Set {
		props[name] = value
		if value == "" {
			delete(props, name)
		}
	}
}

// openDatabase logs in with cdcd's configuration. For a real move it also takes the lock.
func (m *move) openDatabase(ctx context.Context) error {
	props := m.config
	if m.ToDebezium {
		props = maps.Clone(m.source.config)
		if strings.Contains(props[hostname], ",") { // Debezium's offsets will name the chosen server's files
			props[hostname], props[port] = m.config[hostname], cmp.Or(m.config[port], "3306")
		}
	}
	cfg, _, err := m.Worker.ParseConfig(m.source.name, props)
	if err != nil {
		return cmp.Or(errors.Unwrap(err), err)
	}
	m.resolveSecrets(props)
	if !cfg.Snapshot.Streams() {
		return errors.New("this snapshot.mode does not stream, so there is no position to move; create the connector on the other side instead")
	}
	if m.db, err = dialDatabase(ctx, cfg); err != nil || !m.Apply {
		return err
	}
	supported, err := m.db.lock(ctx)
	if err != nil {
		return err
	}
	if !supported {
		m.note(Warning, "the server does not support GET_LOCK; do not run another cdcd migrate for this connector")
	}
	err = m.observeAgain(ctx) // another move may have ended meanwhile
	m.exclusive = err == nil
	return err
}

func (m *move) observeAgain(ctx context.Context) error {
	before := m.source.config
	err := m.observe(ctx)
	if err == nil && !maps.Equal(before, m.source.config) {
		err = fmt.Errorf("the configuration on %s has changed; run the command again", m.source.label)
	}
	return err
}

func (m *move) checkStates(ctx context.Context) error {
	switch {
	case m.target.config != nil && property.TopicPrefix(m.target.config) != m.prefix:
		return fmt.Errorf("%s has a connector with this name and another topic.prefix; delete or rename it", m.target.label)
	case m.target.mayPublish() && m.source.mayPublish():
		return errors.New("the connector is stopped on neither side, which can duplicate every change; stop it on Kafka Connect or on cdcd")
	case m.target.mayPublish() && m.target.status.Connector.State == paused:
		return fmt.Errorf("the connector is already on %s, but paused; resume it there", m.target.label)
	}
	all, err := m.target.list(ctx)
	for name, other := range all {
		const id = "database.server.id"
		if name != m.target.name && !other.Status.isStopped() && property.TopicPrefix(other.Info.Config) == m.prefix && other.Info.Config[id] == m.config[id] {
			return fmt.Errorf("connector %s on %s has the same topic.prefix and %s; stop it", name, m.target.label, id)
		}
	}
	return err
}

// isReadyToResume reports whether an earlier run has prepared Debezium for this offset. That run
// may have resumed it, because Kafka Connect's status lags, so the offset must not be set again.
func (m *move) isReadyToResume(at offset) bool {
	want := maps.Clone(m.config)
	want[offsetProperty], want[historyTopic] = at.String(), m.target.config[historyTopic]
	return m.source.status.isStopped() && maps.Equal(m.target.config, want)
}

// reportSettings reports how the settings of both sides affect the move.
func (m *move) reportSettings() {
	if m.db.config.Snapshot.Copies(true, false) {
		m.note(Duplicates, "this snapshot.mode takes a snapshot at every start, including the move; to avoid it, pass --set snapshot.mode=initial")
	}
	if strings.Contains(m.config["signal.enabled.channels"], "kafka") {
		m.note(Warning, "the position in the signal topic does not move, so old signals may run again; pass --set signal.kafka.topic=NEW_TOPIC")
	}
	changed := slices.DeleteFunc(property.Changes(m.target.config, m.config), func(name string) bool { return name == offsetProperty })
	if m.target.hasFinalConfig() && len(changed) > 0 {
		m.note(Differs, "replaces the stopped connector on %s, which differs in %s", m.target.label, strings.Join(changed, ", "))
	}
}

// checkTargetOffset refuses to rewind a stopped target that ran after the source.
func (m *move) checkTargetOffset(ctx context.Context, at offset) error {
	if at.isZero() || !m.target.hasFinalConfig() {
		return nil
	}
	other, err := m.readLaterOffset(ctx, at)
	if err != nil || other.isZero() {
		return err
	}
	return fmt.Errorf("the stopped connector on %s has a later offset, %s; resume it instead of the one on %s, or delete it to publish those changes again", m.target.label, other, m.source.label)
}

// readLaterOffset returns the target's offset if it follows at, and otherwise the zero offset.
func (m *move) readLaterOffset(ctx context.Context, at offset) (offset, error) {
	other, err := m.target.readOffset(ctx, m.prefix)
	if err != nil || other.isZero() {
		return offset{}, err
	}
	if covered, err := at.covers(other, m.db.config.Flavor); covered || err != nil {
		return offset{}, err
	}
	return other, nil
}

const (
	slowShutdownWarning = "if Debezium takes longer than task.shutdown.graceful.timeout.ms to stop, all records after its last offset commit are repeated"
	snapshotProblem     = "a snapshot is unfinished; let it finish, or stop an incremental one and request it again after the move"
	xaProblem           = "an XA transaction is prepared; retry after its commit or rollback, and after the connector has published a later change"
)

// checkOffset returns an error unless the target can continue at the source's offset with table
// definitions that it has read since then.
func (m *move) checkOffset(ctx context.Context, at offset) (b backlog, err error) {
	switch {
	case at.isZero():
		return b, fmt.Errorf("the connector has no offset on %s; wait until it has published a change and committed its offset", m.source.label)
	case at.inSnapshot():
		return b, errors.New(snapshotProblem)
	case m.ToDebezium:
		if err := m.checkStoredState(ctx); err != nil {
			return b, err
		}
	}
	// In this order, a transaction that was prepared at the offset appears in one of the results.
	prepared, allowed, err := m.db.countPrepared(ctx)
	if err != nil {
		return b, err
	}
	if !allowed && !m.ToDebezium {
		m.note(Warning, "cannot list prepared XA transactions; if you use XA, grant XA_RECOVER_ADMIN")
	}
	switch b, err = m.db.readBacklog(ctx, at); {
	case err != nil:
		return b, err
	case prepared > 0 || b.resolvesXA:
		return b, errors.New(xaProblem)
	case b.ddl != "":
		return b, fmt.Errorf("%s follows the offset, and would be applied twice; "+
			"retry after %s has committed a later offset (an idle Debezium needs a row change or heartbeat.interval.ms)", b.ddl, m.source.label)
	}
	return b, nil
}

// checkStoredState checks the parts of cdcd's state that an offset cannot express.
func (m *move) checkStoredState(ctx context.Context) error {
	state, err := m.State(ctx, m.source.name)
	signals := cmp.Or(state.Signals, &event.Signals{})
	switch {
	case err != nil:
		return err
	case len(signals.Tables)+len(signals.Blocking)+len(signals.Backfill) > 0, state.Snapshot != nil && len(state.Snapshot.Views) > 1:
		return errors.New(snapshotProblem)
	case len(state.Position.Prepared) > 0:
		return errors.New(xaProblem)
	case state.Split != nil:
		return errors.New("a large transaction is partly published; let it finish, and run the command again")
	}
	if cmp.Or(m.db.config.Keys, state.Keys, event.LegacyKeys) == event.LegacyKeys {
		m.note(Differs, `the connector encodes keys like cdcd 0.2; "cdcd check" lists the settings with which Debezium's keys differ`)
	}
	return nil
}
