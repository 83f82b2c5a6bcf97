package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/problem"
)

var (
	// ErrReset reports that the server no longer has transactions that the connector has read
	// from it.
	ErrReset = problem.Kind{
		Code: "position.restored",
		Link: problem.BinlogLink, Loss: problem.Reset, OtherServer: true,
		Advice: problem.Advise("if only a replica was restored, resume once it catches up, otherwise run %s, then %s", problem.ResetOffsets("now"), problem.Repair()),
	}.
		New("the server does not have transactions that were already read: its binlog was reset or restored")

	// ErrGaleraNode reports that a Galera node cannot continue from a position, because the nodes
	// assign GTIDs independently. A retry may reach the position's node.
	ErrGaleraNode = problem.Kind{Code: "source.galera-node", Retry: problem.Always, Class: problem.Source, Advice: problem.StartOver("Connect to the previous node, or")}.
			New("the position is from another Galera node, or this node's binlog was replaced")

	// ErrLagging reports that, after a failover, the new server has not reached the stored
	// position.
	ErrLagging = problem.Kind{Code: "source.lagging", Retry: problem.Always, Class: problem.Source, OtherServer: true}.
			New("this server has not yet applied transactions that were read from the previous server")

	// errCommitting reports that MySQL has sent transactions that are not in gtid_executed yet.
	errCommitting = problem.Kind{Code: "source.uncommitted", Retry: problem.Always, Class: problem.Source}.
			New("the server has logged transactions that it has not committed yet; check its semisynchronous replicas")

	// errReloading reports that a replica appears to be in the middle of a restore from a dump:
	// its binlog was reset, but gtid_purged is not set yet.
	errReloading = problem.Kind{Code: "source.reloading", Retry: problem.Always, Class: problem.Source}.
			New("the replica's binlog was reset and it has no GTIDs yet; waiting for a restore from a dump to set gtid_purged")
)

// CheckExecuted verifies that the server has executed all GTIDs of pos. Comparing binlog file
// names and offsets is not enough, because they are reused after a binlog reset. Pass lags=true
// if the server may still catch up; missing GTIDs then cause [ErrLagging].
func CheckExecuted(ctx context.Context, s Querier, info ServerInfo, pos event.Position, lags bool) error {
	if pos.GTIDs == nil || pos.GTIDs.String() == "" {
		return nil
	}
	if end := info.Position.GTIDs; info.Flavor == event.MariaDB && end != nil {
		if rest, err := binlog.Subtract(info.Flavor, pos.GTIDs.String(), end.String(), nil); rest == "" {
			return err
		}
	}
	_, err := CheckNeed(ctx, s, info, position.Need{From: pos, MayLag: lags}, position.Executed)
	return err
}

// maxCommitWaits lets the waits of CheckNeed outlast the default rpl_semi_sync_source_timeout.
const maxCommitWaits = 5

// CheckNeed is like [CheckExecuted] for all that a reader needs. Purged transactions are not an error,
// because the archive may have them. The verdict is zero unless the position and the server have GTIDs.
func CheckNeed(ctx context.Context, s Querier, info ServerInfo, need position.Need, scope position.Scope) (v position.Verdict, err error) {
	if need.From.GTIDs == nil || !info.TracksSnapshots() {
		return v, nil
	}
	v, err = decide(ctx, s, info, need, scope)
	// A transaction reaches the binlog before gtid_executed, by seconds if it waits for a semisynchronous replica.
	for waits := 0; info.Flavor != event.MariaDB && !v.Missing.Empty() && (waits == 0 || (v.Committing && waits < maxCommitWaits)); waits++ {
		if _, err := s.Query(ctx, fmt.Sprintf("SELECT WAIT_FOR_EXECUTED_GTID_SET('%s', 3)", v.Missing)); err != nil {
			return v, err
		}
		v, err = decide(ctx, s, info, need, scope)
	}
	switch v.Outcome {
	case position.FromServer, position.ViaArchive, position.Purged:
		return v, err
	case position.Lagging:
		err = ErrLagging
		if v.Committing && need.From.Server == info.ServerID {
			err = errCommitting
		}
	case position.Reloading:
		err = errReloading
	case position.Reset:
		err = ErrReset
	}
	return v, fmt.Errorf("%w (position %s, missing %s)", err, need.From, v.Missing)
}

func decide(ctx context.Context, s Querier, info ServerInfo, need position.Need, scope position.Scope) (position.Verdict, error) {
	server, err := binlog.Inspect(ctx, s.Query, info.Flavor, scope)
	if err != nil {
		return position.Verdict{}, err
	}
	return position.Continue(need, &server, event.Position{})
}

// HasOffset reports whether the file and offset of pos are valid on this server. It also
// compares the GTIDs before that offset, because MariaDB servers may share a server_id and a
// binlog may have been reset; see [binlog.VerifyOffset].
func HasOffset(ctx context.Context, s Querier, info ServerInfo, pos event.Position) (bool, error) {
	if pos.Server != info.ServerID || pos.GTIDs == nil || pos.File == "" {
		return pos.Server == info.ServerID, nil
	}
	pos.Flavor = info.Flavor
	valid, err := binlog.VerifyOffset(ctx, s.Query, pos)
	if errors.Is(err, binlog.ErrPurged) { // prefer CheckExecuted's error, which lists missing GTIDs
		err = cmp.Or(CheckExecuted(ctx, s, info, pos, false), err)
	}
	return valid, err
}

// CheckGaleraNode returns an [ErrGaleraNode] if pos was read from another server, and its GTIDs
// may identify other transactions on this Galera node. instance is the ServerInfo.Instance from
// which pos was read, or "" if that is unknown. cfg holds the settings of s, and included applies
// gtid.source.*.
func (s *Server) CheckGaleraNode(ctx context.Context, cfg Config, info ServerInfo, pos event.Position, instance string, included func(source string) bool) error {
	if !info.Galera || pos.Server == "" || pos.GTIDs == nil {
		return nil
	}
	var detail string
	if !info.LocalGTIDs {
		rows, err := s.Query(ctx, "SELECT @@GLOBAL.gtid_binlog_pos, @@GLOBAL.gtid_slave_pos, @@GLOBAL.wsrep_gtid_domain_id")
		if err != nil {
			return err
		}
		local := findLocalGTID(pos.GTIDs.String(), rows[0][0].String, rows[0][1].String, rows[0][2].String, included)
		if local == "" {
			return nil
		}
		detail = ", whose GTID " + local + " is outside wsrep_gtid_domain_id"
	}
	if same, err := binlog.IsSameNode(ctx, s.BinlogConfig(cfg, info), s.Query, pos, instance); same || err != nil {
		return err
	}
	return fmt.Errorf("%w (position %s, node %s%s)", ErrGaleraNode, pos, info.Instance, detail)
}

// findLocalGTID returns a GTID at the end of a node's binlog that makes a move from the position
// read unsafe, or "". The nodes agree only on the cluster's domain and on the GTIDs that they
// replicate from outside. Other domains have local writes, or date from before wsrep_gtid_mode.
func findLocalGTID(read, end, replicated, clusterDomain string, included func(source string) bool) string {
	find := func(set, prefix string) string {
		for g := range strings.SplitSeq(set, ",") {
			if strings.HasPrefix(g, prefix+"-") {
				return g
			}
		}
		return ""
	}
	for g := range strings.SplitSeq(end, ",") {
		parts := strings.Split(g, "-")
		if len(parts) != 3 || parts[0] == clusterDomain {
			continue
		}
		source := parts[0] + "-" + parts[1]
		switch last := find(read, parts[0]); {
		case find(replicated, source) != "", last == "" && !included(source):
		// Until the position has reached the cluster's domain, the previous node may have more.
		case last != g, find(read, clusterDomain) == "":
			return g
		}
	}
	return ""
}
