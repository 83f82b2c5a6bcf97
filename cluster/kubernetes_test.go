package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/raft"

	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
)

// podDNS is an in-memory DNS server. It maps the first label of a name to an IPv4 address.
type podDNS struct{ sync.Map }

func (d *podDNS) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		var size uint16
		_ = binary.Read(server, binary.BigEndian, &size)
		query := make([]byte, size)
		if _, err := io.ReadFull(server, query); err == nil && size > 0 {
			reply := d.answer(query)
			_, _ = server.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...))
		}
	}()
	return client, nil
}

func (d *podDNS) answer(query []byte) []byte {
	const header, typeA, nameError = 12, 1, 3
	end := header + strings.IndexByte(string(query[header:]), 0) + 5 // name, type and class
	reply := append([]byte{query[0], query[1], 0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, query[header:end]...)
	switch ip, ok := d.Load(string(query[header+1:][:query[header]])); {
	case !ok:
		reply[3] |= nameError
	case query[end-3] == typeA:
		reply[7] = 1
		reply = append(append(reply, 0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 30, 0, 4), net.ParseIP(ip.(string)).To4()...)
	}
	return reply
}

// mountVolume changes a directory as the kubelet does for an ext4 volume with fsGroup.
func mountVolume(t *testing.T, dir string) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Join(dir, "lost+found"), 0o700), filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() {
			return os.Chmod(path, 0o770|fs.ModeSetgid)
		}
		return errors.Join(err, os.Chmod(path, 0o660))
	}))
	if err != nil {
		t.Fatal(err)
	}
}

// TestStatefulSet starts three nodes before their names exist. It then restarts one at another IP
// address, first with its volume and then without.
func TestStatefulSet(t *testing.T) {
	t.Parallel()
	var dns podDNS
	cfgs := quick(three(t))
	for i, cfg := range cfgs {
		_, port, _ := net.SplitHostPort(cfg.Listen)
		cfg.Peers[cfg.NodeID] = cfg.NodeID + ".cdcd.test.:" + port
		cfgs[i].resolver = &net.Resolver{PreferGo: true, Dial: dns.dial}
	}
	startPod := func(cfg Config) *Node {
		mountVolume(t, cfg.DataDir)
		n := started(t, []Config{cfg})[0]
		n.Run(t.Context(), &recorder{})
		return n
	}
	awaitVoter := func(n *Node) {
		t.Helper()
		wait.Until(t, n.cfg.NodeID+" is ready", func() bool { return n.CheckVoter() == nil })
	}
	var nodes []*Node
	for _, cfg := range cfgs {
		n := startPod(cfg)
		wait.Until(t, "the lookup fails", func() bool { return strings.Contains(fmt.Sprint(n.CheckVoter()), "no such host") })
		nodes = append(nodes, n)
	}
	for _, cfg := range cfgs {
		dns.Store(cfg.NodeID, "127.0.0.1")
	}
	for _, n := range nodes {
		awaitVoter(n)
	}
	if err := nodes[1].Apply(soon(t), offsets.Drain{Node: cfgs[0].NodeID, Drained: true}); err != nil {
		t.Fatal(err)
	}

	cfg := cfgs[0]
	_, port, _ := net.SplitHostPort(cfg.Listen)
	for i, volume := range []string{cfg.DataDir, t.TempDir()} {
		closed(t, nodes[0])
		ip := fmt.Sprint("127.0.0.", i+2)
		cfg.Listen, cfg.DataDir = ip+":"+port, volume
		nodes[0] = startPod(cfg)
		dns.Store(cfg.NodeID, ip)
		awaitVoter(nodes[0])
		leader, _ := split(t, nodes)
		if m, err := leader.findMember(cfg.NodeID); err != nil || m.Suffrage != raft.Voter || nodes[0].votes.closed.Load() {
			t.Fatalf("restart %d: the node is ready, but does not vote: %v, %v", i, m, err)
		}
	}

	closed(t, nodes[1])
	closed(t, nodes[2])
	wait.Until(t, "a node without a majority is not ready", func() bool { return nodes[0].CheckVoter() != nil })
}

func TestCheckVoter_BehindTheLeader(t *testing.T) {
	t.Parallel()
	n := opened(t, single(t))
	if n.CheckVoter() == nil {
		t.Error("ready before the first heartbeat")
	}
	wait.Until(t, "the node is ready", func() bool { return n.heartbeater.sendHeartbeat(soon(t), false) == nil && n.CheckVoter() == nil })
	if n.heartbeater.leaderApplied.Swap(1000) == 0 {
		t.Error("the leader reports no index")
	}
	if err := n.CheckVoter(); !strings.Contains(fmt.Sprint(err), "catching up") {
		t.Errorf("got %v, want a node that is catching up", err)
	}
}

func TestPutConnector_SameFileFromTwoNodes(t *testing.T) {
	t.Parallel()
	n := opened(t, single(t))
	put := func(config string, digest byte) (revision uint64) {
		t.Helper()
		if err := n.Apply(soon(t), offsets.PutConnector{Connector: "c", Config: []byte(config), File: &offsets.File{Name: "c.json", Digest: offsets.Hash{digest}}}); err != nil {
			t.Fatal(err)
		}
		n.Read(func(s *offsets.State) { revision = s.Revision("c") })
		return revision
	}
	if first, second, edited := put("a", 1), put("b", 1), put("c", 2); second != first || edited == first {
		t.Errorf("revisions %d, %d, %d; want only the edit to restart the connector", first, second, edited)
	}
}
