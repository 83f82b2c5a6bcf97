package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/health/runbook"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/internal/problem/frozen"
)

// keepConnector removes all other connectors from the status. The node's own problems remain.
func (s nodeStatus) keepConnector(name string) {
	isOther := func(part string) bool {
		other, ok := connectorOfPart(strings.TrimPrefix(part, "file of "))
		return ok && other != name
	}
	maps.DeleteFunc(s.Cluster.Connectors, func(other string, _ cluster.ConnectorView) bool { return other != name })
	maps.DeleteFunc(s.Parts, func(part string, _ json.RawMessage) bool { return isOther(part) })
	maps.DeleteFunc(s.Causes, func(part string, _ problem.Report) bool { return isOther(part) })
	maps.DeleteFunc(s.Reasons, func(part, _ string) bool { return isOther(part) })
}

// connectorOfPart returns the connector that a component of a node belongs to.
func connectorOfPart(part string) (name string, ok bool) {
	if name, ok = strings.CutPrefix(part, status.ConnectorPrefix); ok {
		return name, true
	}
	return strings.CutPrefix(part, status.ReplicationPrefix)
}

// checkConnector returns an error if a connector has failed, or if its state may be outdated.
// The report of the connector's own node is newer than the leader's.
func (s nodeStatus) checkConnector(name string) error {
	if cmp.Or(string(s.connectorStatus(name).Phase), s.Cluster.Connectors[name].Phase) == string(connector.Failed) {
		return fmt.Errorf("connector %s has failed", name)
	}
	return staleViewError(s.Cluster)
}

// remedyLines returns the catalogue's advice for a connector's error or first stall, or nil. It omits the node's
// URL, which may contain a password.
func (s nodeStatus) remedyLines(name string) []string {
	part := status.ConnectorPrefix + name
	reason, cause := s.allReasons()[part], s.Causes[part]
	if run := s.Cluster.Connectors[name].Run; run != nil && s.Reasons[part] == "" {
		cause = run.Cause
	}
	if source := s.Cluster.Connectors[name].Source; reason == "" && source != nil {
		if i := slices.IndexFunc(source.Impacts, func(i status.Impact) bool { return i.Activity != "" }); i >= 0 && i < len(source.Warnings) {
			reason, cause = source.Warnings[i], problem.Report{Code: source.Impacts[i].Code}
		}
	}
	if reason == "" || frozen.Recognize(cause, reason).Procedure {
		return nil
	}
	remedy, found := runbook.Load().Find(cause.Code, reason)
	if !found {
		return nil
	}
	return []string{"", "What to do: " + event.Printable(remedy.For(name).Text), "See /ui/runbook#" + remedy.Anchor + " on the status page."}
}

func unknownConnectorError(v cluster.View, name string) error {
	const maxNamed = 20
	names := message.List(slices.Sorted(maps.Keys(v.Connectors)), maxNamed)
	return fmt.Errorf("unknown connector %q; available connectors: %s", name, cmp.Or(names, "none"))
}
