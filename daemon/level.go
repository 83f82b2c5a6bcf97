package daemon

import (
	"context"
	"fmt"
	"maps"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// Until "cdcd cluster finalize" completes an upgrade, any connector may run on a node of the
// older release. A new or changed configuration is therefore rejected if the two releases would
// write different records for it. A configuration that is already stored keeps running, with a
// warning.

// checkLevel returns an error that lists the properties that cannot be used until "cdcd cluster
// finalize" raises the cluster's storage format level.
func checkLevel(r registry, worker config.Worker, props property.Map) error {
	return worker.CheckLevel(props, int(levelOf(r)))
}

func levelOf(r registry) (level offsets.Level) {
	r.Read(func(s *offsets.State) { level = s.Level() })
	return level
}

// CheckLevel returns an error if a configuration uses properties that require "cdcd cluster
// finalize" first. It always accepts the configuration that is already stored.
func (c connectWorker) CheckLevel(ctx context.Context, name string, props property.Map) error {
	props = c.settings.Config.PinDestination(props)
	refusal := checkLevel(c.node, c.settings.worker(), props)
	if refusal == nil {
		return nil
	}
	// c.Settings also syncs this node with the raft leader. If an upgrade was just finalized,
	// the second checkLevel call below therefore sees it.
	all, err := c.Settings(ctx, name)
	if err != nil {
		return refusal
	}
	if stored, ok := all[name]; ok && property.Equal(withoutName(stored.Config), withoutName(props)) {
		return nil
	}
	return checkLevel(c.node, c.settings.worker(), props)
}

func withoutName(props property.Map) property.Map {
	props = maps.Clone(props)
	delete(props, "name")
	return props
}

// checkFileLevel returns offsets.ErrLevel if a connector file uses properties that require
// "cdcd cluster finalize" first. It skips the check if the stored configuration (nil for a new
// connector) cannot be decrypted but matches the file apart from its secrets.
func (s submission) checkFileLevel(f configfile.Connector, stored []byte) error {
	if stored != nil && equalExceptSealed(s.key, f, stored) {
		return nil
	}
	if err := checkLevel(s.registry, s.worker, f.Config); err != nil {
		return fmt.Errorf("%s: %w:\n%w", f.Path, offsets.ErrLevel, err)
	}
	return nil
}

// warnOfLevel logs the properties of a stored configuration that an older node would ignore.
func warnOfLevel(log *zap.Logger, r registry, worker config.Worker, name string, props property.Map) {
	if err := checkLevel(r, worker, props); err != nil {
		log.Warn("the connector's records may change if it moves to a node of an older release; finish the upgrade with cdcd cluster finalize",
			zap.String("connector", name), zap.Error(err))
	}
}
