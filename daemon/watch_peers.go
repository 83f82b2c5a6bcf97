package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector/configfile"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/retry"
)

// Nodes that watch their directories see the same versions of a file, but at different times, and
// may skip some. Files have no version numbers, so one node cannot distinguish a rollback from a
// stale file. It therefore acts alone only if its file is the direct successor of the stored
// configuration. Any other change waits until the live nodes have the same file. A deletion waits
// for every member.

// errFilesDiffer means that a change waits for another node's connector file.
var errFilesDiffer = problem.New("file.differs", "the change is not applied yet, because the nodes' connector files may differ")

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
			return fmt.Errorf("%w: node %s has another version; give every node the same file", errFilesDiffer, m.ID)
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
	if err := requestNode(ctx, p.runner.node, m.ID, name, connectorRequest{File: true}, &state); err != nil {
		p.failed = fmt.Errorf("%w: %w", errFilesDiffer, err)
	}
	return state, p.failed
}

// checkPeers returns errFilesDiffer if a watched file may be stale. rollback is true if the file
// must be stored even though the connector has had that configuration before.
func (s submission) checkPeers(ctx context.Context, f configfile.Connector, stored, before []byte) (rollback bool, err error) {
	if s.peers == nil || (stored != nil && !s.canDecrypt(f.Name, stored)) {
		return false, nil
	}
	digest := s.key.Digest(f.Name, f.Config)
	var isNew, unseen, fromFile bool
	s.registry.Read(func(st *offsets.State) {
		isNew = stored == nil && st.Generation(f.Name) == 0
		unseen = st.Level() >= offsets.Level2 && !st.Outdated(f.Name, digest)
		fromFile = st.File(f.Name).Name != ""
	})
	if isNew || (unseen && s.equalConfigs(f.Name, before, stored)) {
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
	return s.peers != nil && origin.Name != "" && origin.Digest != s.key.Digest(f.Name, f.Config) && s.canDecrypt(f.Name, storedConfig(s.registry, f.Name))
}

// peerEditTimeout limits how long a starting node waits for other nodes to submit their files.
const peerEditTimeout = 30 * time.Second

// peerEdits describes the edited files that another node is about to submit.
type peerEdits struct {
	node       string
	starting   bool // the node cannot list its edits yet, so any connector may have one
	connectors []string
}

// awaitPeerEdits holds the connectors whose edited files another node is about to submit, and
// releases all others. It runs once at startup, because nodes often start together.
func (r *runner) awaitPeerEdits(ctx context.Context) {
	var peers []peerEdits
	self := r.node.Status().Node
	r.node.Read(func(s *offsets.State) {
		for _, id := range s.Nodes() {
			if id != self {
				peers = append(peers, peerEdits{node: id})
			}
		}
	})
	for logged, deadline := false, time.Now().Add(peerEditTimeout); ctx.Err() == nil; _ = retry.Sleep(ctx, startsInterval) {
		peers = r.refreshEdits(ctx, peers)
		var nodes, edited []string
		var holdAll bool
		for _, p := range peers {
			nodes, edited, holdAll = append(nodes, p.node), append(edited, p.connectors...), holdAll || p.starting
		}
		if len(peers) > 0 && time.Now().After(deadline) {
			r.log.Warn("other nodes have not submitted their edited connector files; starting with the stored configurations", zap.Strings("nodes", nodes), zap.Strings("connectors", edited))
			peers, edited, holdAll = nil, nil, false
		}
		if r.node.Sync(ctx) != nil { // a released connector must find its new configuration
			continue
		}
		r.starter.setHeldByPeers(func(name string) bool { return holdAll || slices.Contains(edited, name) })
		if len(peers) == 0 {
			return
		}
		if !logged {
			logged = true
			r.log.Info("waiting for other nodes to submit their edited connector files", zap.Strings("nodes", nodes), zap.Strings("connectors", edited))
		}
	}
}

// refreshEdits queries the given nodes, and returns those that may still submit edited files. It
// ignores nodes that are down or run an older release. After a timeout, a node's previous response
// still applies.
func (r *runner) refreshEdits(ctx context.Context, peers []peerEdits) []peerEdits {
	ctx, cancel := context.WithTimeout(ctx, peerFileTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for i, p := range peers {
		wg.Go(func() {
			var connectors []string
			err := requestNode(ctx, r.node, p.node, "", connectorRequest{Edits: true}, &connectors)
			if err == nil || ctx.Err() == nil {
				peers[i].starting, peers[i].connectors = errors.Is(err, cluster.ErrNotStreaming), connectors
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(peers, func(p peerEdits) bool { return !p.starting && len(p.connectors) == 0 })
}
