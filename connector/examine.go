package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/routing"
	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/base/topiclist"
	"cdcd/internal/contract/contractcheck"
	"cdcd/internal/hide/columnlist"
	"cdcd/internal/large"
	"cdcd/internal/problem"
	"cdcd/internal/server/failover"
	"cdcd/internal/server/monitor"
	"cdcd/schema"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
	"cdcd/sink/target"
	"cdcd/source"
)

// CheckResult is the result of checking one system that a connector depends on.
type CheckResult struct {
	Part string // the system: "server" (with its address, for a list), "kafka", "object store" or "schema registry"
	target.Report
}

// ExamineWith runs a connector's startup checks against its database server, its target (such
// as Kafka) and its schema registries. It changes nothing, except for a temporary object in the
// store of large values.
func ExamineWith(ctx context.Context, cfg config.Config, out target.Target) []CheckResult {
	all, tables := examineServers(ctx, cfg)
	needs, err := advice.TargetNeeds(ctx, cfg, tables)
	if err == nil && cfg.Repair.IsEnabled() {
		err = flagVerifiedTopics(ctx, cfg, needs.Topics)
	}
	if err != nil {
		return append(all, CheckResult{out.Name(), fatalReport(err)})
	}
	listing, topics := topiclist.Request(ctx)
	report := out.Examine(listing, needs)
	report.Found = append(report.Found, advice.FindCollisions(cfg, needs.Topics, topics.Names)...)
	advice.ExamineHelperTopics(ctx, cfg, tables, topics, &report)
	all = append(all, CheckResult{out.Name(), report})
	if cfg.Large.Mode == config.LargeStore {
		all = append(all, CheckResult{"object store", large.ExamineStore(ctx, &cfg)})
	}
	registries := examineRegistries(ctx, cfg)
	if len(cfg.Format.Contracts) > 0 && len(registries) > 0 && !slices.ContainsFunc(registries, CheckResult.isFatal) {
		last := &registries[len(registries)-1]
		last.Found = append(last.Found, contractcheck.ExamineSchemas(ctx, cfg.Format, tables)...)
	}
	return append(all, registries...)
}

// flagVerifiedTopics sets Verified for the topics of contracts and of tables with a key.
func flagVerifiedTopics(ctx context.Context, cfg config.Config, topics []target.Destination) error {
	withoutTables, err := advice.TargetNeeds(ctx, cfg, nil)
	for i, d := range topics {
		topics[i].Verified = d.Contract || (d.Keyless == "" && !slices.Contains(withoutTables.Topics, d))
	}
	return err
}

func (r CheckResult) isFatal() bool {
	return slices.ContainsFunc(r.Found, func(f event.Finding) bool { return f.Fatal })
}

func fatalReport(err error) target.Report {
	return target.Report{Found: []event.Finding{{Fatal: true, Text: err.Error()}}}
}

// examineServers checks each server in database.hostname. It returns the longest list of captured
// tables that any of them has.
func examineServers(ctx context.Context, cfg config.Config) (all []CheckResult, tables []*schema.Table) {
	if cfg.Servers == nil {
		r, tables := examineServer(ctx, cfg)
		return []CheckResult{{"server", r}}, tables
	}
	for _, e := range cfg.Servers.Endpoints {
		one := cfg
		one.Host, one.Port, one.Servers, one.ConnectTimeout = e.Host, e.Port, nil, cfg.Servers.Timeout
		r, found := examineServer(ctx, one)
		all = append(all, CheckResult{"server " + e.String(), r})
		if len(found) > len(tables) {
			tables = found
		}
	}
	examineCandidates(ctx, &failover.Examiner{Config: &cfg, Tables: routing.CapturedIDs(cfg.Filter, tables)}, all)
	return all, tables
}

// examineCandidates adds to each server's result why it is not a candidate. If one server is
// usable, the connector runs, so the problems of the others become warnings.
func examineCandidates(ctx context.Context, x *failover.Examiner, results []CheckResult) {
	usable := false
	for i, e := range x.Config.Servers.Endpoints {
		if results[i].isFatal() {
			continue
		}
		if err := x.Examine(ctx, e); err != nil {
			results[i].Found = append(results[i].Found, event.Finding{Fatal: true, Text: problem.Explain(err, x.Config.Name).Error()})
		} else {
			usable = true
		}
	}
	for _, r := range results {
		for i, f := range r.Found {
			if f.Fatal && usable {
				r.Found[i].Fatal, r.Found[i].Text = false, "unsuitable for a failover: "+f.Text
			}
		}
	}
}

// examineServer checks the server and returns the captured tables that the account can see.
func examineServer(ctx context.Context, cfg config.Config) (r target.Report, tables []*schema.Table) {
	srv, info, err := inspectServer(ctx, cfg.Source())
	if err != nil {
		return fatalReport(err), nil
	}
	defer func() { _ = srv.Close() }()
	for _, inspect := range []func(context.Context, source.Querier, *source.ServerInfo) error{source.InspectRDS, source.InspectReplication, source.InspectReplicas} {
		if err := inspect(ctx, srv, &info); err != nil {
			return fatalReport(err), nil
		}
	}
	passed, found := reviewServer(info, &cfg)
	r.Found = append(r.Found, found...)
	r.Facts = append([]string{fmt.Sprintf("%s %s is reachable at %s", info.Flavor, info.Version, cfg.Source().Address())}, passed...)
	r.Facts = append(r.Facts, fmt.Sprintf("time_zone is %s: TIMESTAMPs are published in UTC, and DATETIMEs as they are stored", info.TimeZone))
	if _, err := incremental.NewBackfill(cfg, info, nil); err != nil {
		r.Found = append(r.Found, event.Finding{Fatal: true, Text: err.Error()})
	}
	if a := cfg.Archive; a != nil && a.ServerID == info.ReplicaID {
		r.Found = append(r.Found, event.Finding{Fatal: true, Text: fmt.Sprintf("cdcd.archive.server.id %d is the server's own id: choose another", a.ServerID)})
	}
	// A missing RELOAD privilege is only a warning. Only a snapshot needs it, and the snapshot
	// may already be complete.
	if cfg.Snapshot.EverCopies() && cfg.Snapshot.LockingFor(info) != config.LockingNone && !info.Grants.Has(source.PrivilegeReload) {
		r.Found = append(r.Found, event.Finding{
			Text: fmt.Sprintf("%s lacks the %s privilege, which is needed to block writes briefly at the start of a snapshot", info.Account, source.PrivilegeReload),
			Fix:  fmt.Sprintf("GRANT %s ON *.* TO %s;", source.PrivilegeReload, info.Account),
		})
	}
	if !info.Grants.HasSomewhere(source.PrivilegeSelect) {
		return r, nil
	}
	tracker := newTracker(info, schema.WithFilter(cfg.Filter.Table))
	if err := schema.Load(ctx, srv, tracker); err != nil {
		r.Found = append(r.Found, event.Finding{Fatal: true, Text: err.Error()})
		return r, nil
	}
	tables = tracker.Tables()
	r.Facts = append(r.Facts, fmt.Sprintf("captured tables: %d", len(tables)))
	if cfg.Snapshot.Streams() {
		for _, g := range advice.FindLoggingGaps(info, cfg.Filter, tables) {
			r.Found = append(r.Found, g.Finding)
		}
		examineReplication(ctx, srv, info, &cfg, &r)
	}
	contractcheck.ExamineTables(&cfg, info, tracker, &r)
	r.Found = append(r.Found, advice.ExamineMasks(ctx, cfg, tables)...)
	r.Found = append(r.Found, advice.ExamineKeys(ctx, cfg, tables)...)
	r.Found = append(r.Found, advice.ExamineUnloggedColumns(info, &cfg, tables)...)
	r.Found = append(r.Found, advice.ExamineEngines(ctx, &cfg, tables)...)
	r.Found = append(r.Found, findUnmatchedEntries(ctx, srv, info, cfg.Filter, tables)...)
	r.Found = append(r.Found, columnlist.FindUnmatched(cfg.Filter, tables).Findings()...)
	r.Found = append(r.Found, advice.ExamineCascades(ctx, srv, cfg, info, tables)...)
	return r, tables
}

// examineReplication adds the state of the server's replication channels to a report.
func examineReplication(ctx context.Context, srv *source.Server, info source.ServerInfo, cfg *config.Config, r *target.Report) {
	status := monitor.CheckReplication(ctx, srv, info, &monitor.Config{Filter: cfg.Filter})
	for _, p := range status.Problems {
		r.Found = append(r.Found, p.Finding)
	}
	for _, channel := range status.Channels {
		if channel.Running() {
			r.Facts = append(r.Facts, fmt.Sprintf("replication is running on %s, %v behind the source", channel, max(0, channel.Lag)))
		}
	}
}

// findUnmatchedEntries returns a finding for each include list entry whose table does not exist
// or is not readable by the account.
func findUnmatchedEntries(ctx context.Context, s source.Querier, info source.ServerInfo, filter *config.Filter, tables []*schema.Table) (found []event.Finding) {
	for _, entry := range filter.Idle(routing.SelectIDs(tables, nil)) {
		if id, ok := config.LiteralName(entry); ok {
			if _, err := s.Query(ctx, "SELECT 1 FROM "+schema.Backquoted(id)+" LIMIT 0"); source.IsDenied(err) {
				found = append(found, event.Finding{
					Text: fmt.Sprintf("%s cannot read table %s, listed in table.include.list or signal.data.collection: the privilege is missing or the table does not exist", info.Account, id),
					Fix:  grantSelect(id, info),
				})
				continue
			}
		}
		found = append(found, event.Finding{
			Text: entry + " in table.include.list or signal.data.collection matches no table; check the spelling, that the table exists, and the account's privileges",
		})
	}
	return found
}

// examineRegistries checks the schema registries of a connector's converters.
func examineRegistries(ctx context.Context, cfg config.Config) (all []CheckResult) {
	// Keys and values usually share a registry, but each converter has its own login and proxy.
	usable := map[string]bool{}
	for _, p := range []shape.Printer{cfg.Format.KeyPrinter, cfg.Format.ValuePrinter} {
		_, err := config.OpenRegistry(ctx, p, func(c registry.Config) (config.SchemaIDs, error) {
			if c.Glue != nil {
				all = append(all, CheckResult{"schema registry", examineGlue(ctx, c)})
			} else if ok, checked := usable[c.URLs[0]]; ok || !checked {
				r := examineRegistry(ctx, c)
				failed := CheckResult{Report: r}.isFatal()
				usable[c.URLs[0]] = !failed
				if failed || !checked {
					all = append(all, CheckResult{"schema registry", r})
				}
			}
			return &layout.SchemaIDs{}, nil
		})
		if err != nil {
			all = append(all, CheckResult{"schema registry", fatalReport(err)})
		}
	}
	return all
}

func examineRegistry(ctx context.Context, c registry.Config) (r target.Report) {
	address := registry.RedactURL(c.URLs[0])
	client := registry.New(c)
	defer client.Close()
	s, err := client.Settings(ctx)
	if refused, ok := errors.AsType[*registry.RefusedError](err); ok {
		reason := refused.Reason
		if refused.Status != 0 {
			reason = fmt.Sprintf("%d %s", refused.Status, reason)
		}
		err = fmt.Errorf("%s; check the URL and the credentials of %s", reason, c.Name)
	} else if unavailable, ok := errors.AsType[*registry.UnavailableError](err); ok {
		err = unavailable.Err
	}
	if err != nil {
		return fatalReport(problem.Errorf("registry.unusable", "the schema registry at %s cannot be used: %w", address, err))
	}
	r.Facts = append(r.Facts, "the schema registry is reachable at "+address)
	put := func(path, body string) string {
		login := ""
		if c.OAuth != nil {
			login = "--oauth2-bearer TOKEN "
		} else if c.Header.Get("Authorization") != "" {
			login = "-u USER "
		}
		return fmt.Sprintf("curl %s-X PUT -H 'Content-Type: application/json' -d '%s' %s", login, body, message.ShellWord(c.URLs[0]+path))
	}
	if s.Mode != "" && s.Mode != "READWRITE" && c.Find == registry.Register {
		r.Found = append(r.Found, event.Finding{
			Fatal: true, Text: fmt.Sprintf("the schema registry at %s is in mode %s and rejects new schemas", address, s.Mode),
			Fix: put("/mode", `{"mode": "READWRITE"}`),
		})
	}
	if c.Find == registry.Register && !slices.Contains([]string{"", "BACKWARD", "NONE"}, s.Compatibility) {
		path := "/config"
		body := `{"compatibility": "BACKWARD"}`
		if c.API == registry.Apicurio {
			path, body = "/admin/rules/COMPATIBILITY", `{"type": "COMPATIBILITY", "config": "BACKWARD"}`
			if strings.HasSuffix(c.URLs[0], "/v3") {
				body = strings.Replace(body, "type", "ruleType", 1)
			}
		}
		r.Found = append(r.Found, event.Finding{
			Text: fmt.Sprintf("the schema registry at %s uses compatibility %s instead of BACKWARD, so an ALTER TABLE is more likely to stop the connector", address, s.Compatibility),
			Fix:  put(path, body),
		})
	}
	return r
}
