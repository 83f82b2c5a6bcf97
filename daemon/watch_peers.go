package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/cluster"
	"cdcd/connector/configfile"
	"cdcd/offsets"
)

// Nodes that watch their directories see the same versions of a file, but at different times, and
// may skip some. Files have no version numbers, so one node cannot distinguish a rollback from a
// stale file. It therefore acts alone only if its file is the direct successor of the stored
// configuration. Any other change waits until the live nodes have the same file. A deletion waits
// for every member.

// errFilesDiffer means that a change waits for another node's connector file.
var errFilesDiffer = errors.New("the nodes' connector files may differ")

// peerFileTimeout limits a request for another node's fileState.
const peerFileTimeout = 2 * time.Second

// fileState describes a node's file for one connector. If the node cannot read the file, neither
// Digest nor Absent is set.
type fileState struct {
	Watching bool         `json:"watching,omitempty"`
	Digest   offsets.Hash `json:"digest,omitzero"`
	Absent   bool         `json:"absent,omitempty"`
}

func (r *runner) describeFile(name string) fileState {
	scan := r.watchedFiles.Load()
	if scan == nil {
		return fileState{}
	}
	state := fileState{Watching: true, Absent: scan.lacks(name)}
	if f := scan.find(name); f != nil {
		state.Digest = r.key.Digest(name, f.Config)
	}
	return state
}

// filePeers queries the other nodes during one submission. It does not cache their files: a
// response must be newer than the stored configuration that the caller wants to replace.
type filePeers struct {
	runner  *runner
	members []cluster.Member
	failed  error // the first failed request, so that a submission waits only once
}

// confirm returns errFilesDiffer unless the other nodes have the given file. It ignores nodes that
// are down or do not watch their directory, unless everyMember is set.
func (p *filePeers) confirm(ctx context.Context, name string, want fileState, everyMember bool) error {
	if p.members == nil {
		v, err := p.runner.node.LeaderView(ctx)
		if err != nil {
			return err
		}
		p.members = v.Members
	}
	for _, m := range p.members {
		switch got, err := p.requestFile(ctx, m, name); {
		case err != nil:
			return err
		case got.Watching && got != want:
			return fmt.Errorf("%w: node %s has another version", errFilesDiffer, m.ID)
		case !got.Watching && everyMember:
			return fmt.Errorf("%w: node %s is down or does not set connectors.watch", errFilesDiffer, m.ID)
		}
	}
	return nil
}

func (p *filePeers) requestFile(ctx context.Context, m cluster.Member, name string) (state fileState, err error) {
	olderRelease := m.Level != 0 && m.Level < offsets.Level3
	if down := !m.Live && m.ID != p.runner.node.Status().Node; down || olderRelease || p.failed != nil {
		return state, p.failed
	}
	ctx, cancel := context.WithTimeout(ctx, peerFileTimeout)
	defer cancel()
	if err := (boardSource{p.runner}).requestNode(ctx, m.ID, name, connectorRequest{File: true}, &state); err != nil {
		p.failed = fmt.Errorf("%w: %w", errFilesDiffer, err)
	}
	return state, p.failed
}

// checkPeers returns errFilesDiffer if a watched file may be stale. rollback is true if the file
// must be stored even though the connector has had that configuration before.
func (s submission) checkPeers(ctx context.Context, f configfile.Connector, stored, before []byte) (rollback bool, err error) {
	if s.peers == nil || stored != nil && !s.canDecrypt(f.Name, stored) {
		return false, nil
	}
	digest := s.key.Digest(f.Name, f.Config)
	var isNew, unseen, fromFile bool
	s.registry.Read(func(st *offsets.State) {
		isNew = stored == nil && st.Generation(f.Name) == 0
		unseen = st.Level() >= offsets.Level2 && !st.Outdated(f.Name, digest)
		fromFile = st.File(f.Name).Name != ""
	})
	if isNew || unseen && s.equalConfigs(f.Name, before, stored) {
		return false, nil
	}
	// If this node saw no edit, a node that is down may be the only one with the newest file.
	edited := before != nil && !s.matchesFile(before, f)
	return fromFile, s.peers.confirm(ctx, f.Name, fileState{Watching: true, Digest: digest}, fromFile && !edited)
}

// isReplacedByFile reports whether the stored configuration comes from another version of a
// watched file. Either this node's file is stale, or the node missed an edit and its rollback.
func (s submission) isReplacedByFile(f configfile.Connector) bool {
	var origin offsets.File
	s.registry.Read(func(st *offsets.State) { origin = st.File(f.Name) })
	return s.peers != nil && origin.Name != "" && origin.Digest != s.key.Digest(f.Name, f.Config) && s.canDecrypt(f.Name, s.storedConfig(f))
}
