package connect

import (
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"cdcd/connector"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// Place is a connector's position in Debezium's offset format. If GTIDs is set, it defines the
// position, and File and Pos may lag behind it.
type Place struct {
	File     string `json:"file,omitempty"`
	Pos      uint64 `json:"pos"`
	GTIDs    string `json:"gtids,omitempty"`
	Snapshot string `json:"snapshot,omitempty"` // INITIAL during the initial snapshot
}

// partitionOffset is an offset with its source partition.
type partitionOffset struct {
	Partition map[string]string `json:"partition"`
	Offset    *Place            `json:"offset"`
}

func (c rest) getOffsets(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	s, err := c.loadSettings(r.Context(), name)
	if err != nil {
		return reply{}, asNotFound(err, notFound, name)
	}
	at, err := c.Worker.Place(r.Context(), name)
	all := []partitionOffset{}
	if at != nil {
		all = append(all, partitionOffset{map[string]string{"server": property.TopicPrefix(s.Config)}, at})
	}
	return ok(map[string]any{"offsets": all}), err
}

// Kafka Connect's responses to offset changes.
const (
	altered = "The Connect framework-managed offsets for this connector have been altered successfully"
	reset   = "The Connect framework-managed offsets for this connector have been reset successfully"
)

// resetOffsets makes a stopped connector start like a new one.
func (c rest) resetOffsets(r *http.Request) (reply, error) {
	return c.setOffsets(r, func(string) (connector.Target, error) { return connector.ToNow, nil }, reset)
}

// alterOffsets sets the position of a stopped connector, if its server can stream from there.
func (c rest) alterOffsets(r *http.Request) (reply, error) {
	body, err := readObject(r, "offsets")
	if err != nil {
		return reply{}, err
	}
	return c.setOffsets(r, func(prefix string) (connector.Target, error) { return parseOffsets(body["offsets"], prefix) }, altered)
}

func (c rest) setOffsets(r *http.Request, to func(prefix string) (connector.Target, error), done string) (reply, error) {
	ctx, cancel := context.WithTimeout(r.Context(), serverTimeout)
	defer cancel()
	name, s, at, err := c.lookUpConnector(r.WithContext(ctx))
	if err != nil {
		return reply{}, err
	}
	if at.Target != offsets.Stopped {
		return reply{}, badRequest("Connectors must be in the STOPPED state before their offsets can be modified. "+
			"This can be done for the specified connector by issuing a 'PUT' request to the '/connectors/%s/stop' endpoint", name)
	}
	position, err := to(property.TopicPrefix(s.Config))
	if err != nil {
		return reply{}, err
	}
	if w, describes := c.Worker.(moveDescriber); describes {
		summary, err := w.MoveAndDescribe(r.Context(), name, position)
		if summary != "" {
			done += ". " + summary
		}
		return ok(map[string]string{"message": done}), err
	}
	return ok(map[string]string{"message": done}), c.Worker.Move(r.Context(), name, position)
}

// moveDescriber is a [Worker] that reports the server and transaction that it chose.
type moveDescriber interface {
	MoveAndDescribe(ctx context.Context, name string, to connector.Target) (string, error)
}

// parseOffsets parses the "offsets" list of a request, which must contain exactly one offset.
// Its errors never quote values from the request.
func parseOffsets(sent json.RawMessage, prefix string) (connector.Target, error) {
	var all []struct {
		Partition map[string]any             `json:"partition"`
		Offset    map[string]json.RawMessage `json:"offset"`
	}
	if err := json.Unmarshal(sent, &all); err != nil && !isNull(sent) {
		return "", badRequest("offsets: must be a list of {\"partition\": {…}, \"offset\": {…}}")
	}
	switch {
	case len(all) == 0:
		return "", badRequest("Partitions / offsets need to be provided for an alter offsets request")
	case len(all) > 1 || len(all[0].Partition) != 1 || all[0].Partition["server"] != prefix:
		return "", badRequest("offsets: must contain exactly one offset, with the partition {\"server\": %q}", prefix)
	case all[0].Offset == nil:
		return connector.ToNow, nil
	case !isNull(all[0].Offset["time"]):
		return parseTimeOffset(all[0].Offset)
	}
	return parseOffset(all[0].Offset)
}

// parseTimeOffset parses an offset with the key "time", which is a cdcd extension.
func parseTimeOffset(offset map[string]json.RawMessage) (connector.Target, error) {
	if len(offset) > 1 {
		return "", badRequest("offset: time cannot be combined with other keys")
	}
	text, err := parseScalar("time", offset["time"])
	if err != nil {
		return "", err
	}
	if _, err := connector.Target(text).Time(); err != nil {
		return "", badRequest("offset: time: %v", err)
	}
	return connector.Target(text), nil
}

// parseOffset converts a Debezium offset to the position from which to resume. Debezium's last
// transaction is read again in full, unless Debezium had already seen the binlog event after
// that transaction.
func parseOffset(offset map[string]json.RawMessage) (connector.Target, error) {
	text := map[string]string{}
	for _, name := range []string{"file", "pos", "gtids", "snapshot", "incremental_snapshot_collections"} {
		if isNull(offset[name]) {
			continue
		}
		value, err := parseScalar(name, offset[name])
		if err != nil {
			return "", err
		}
		text[name] = strings.TrimSpace(value)
	}
	if text["incremental_snapshot_collections"] != "" {
		return "", badRequest("offset: cannot resume Debezium's incremental snapshot; let it finish first, or remove the incremental_snapshot_… fields and send the signal again")
	}
	switch snapshot := strings.ToUpper(text["snapshot"]); {
	case snapshot != "" && snapshot != "FALSE" && snapshot != "INCREMENTAL":
		return connector.ToNow, nil // an unfinished snapshot restarts, as in Debezium
	case text["gtids"] != "":
		return connector.Target(text["gtids"]), nil
	case text["file"] == "":
		return "", badRequest("offset: must contain either gtids, or both file and pos, or time")
	}
	if _, err := strconv.ParseUint(text["pos"], 10, 64); err != nil {
		return "", badRequest("offset: pos is not a number")
	}
	return connector.Target(text["file"] + ":" + text["pos"]), nil
}
