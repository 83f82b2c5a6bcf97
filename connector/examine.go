package connector

import (
	"context"
	"fmt"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/monitor"
	"cdcd/schema"
	"cdcd/sink/target"
	"cdcd/source"
)

// Examined is what came of looking at a part of a connector's surroundings.
type Examined struct {
	Part string // server, kafka or schema registry
	target.Report
}

// ExamineWith runs the checks of a connector's start on its server, its target and its schema
// registries. It changes nothing.
func ExamineWith(ctx context.Context, cfg config.Config, out target.Target) []Examined {
	server, tables := examineServer(ctx, cfg)
	all := []Examined{{"server", server}}
	needs, err := needsOf(ctx, cfg, tables)
	if err != nil {
		return append(all, Examined{out.Name(), broken(err)})
	}
	all = append(all, Examined{out.Name(), out.Examine(ctx, needs)})
	return append(all, examineRegistries(ctx, cfg)...)
}

func broken(err error) target.Report {
	return target.Report{Found: []event.Finding{{Fatal: true, Text: err.Error()}}}
}

// examineServer also returns the captured tables, as far as the account may see them.
func examineServer(ctx context.Context, cfg config.Config) (r target.Report, tables []*schema.Table) {
	srv, err := source.Dial(ctx, cfg.Source())
	if err != nil {
		return broken(err), nil
	}
	defer func() { _ = srv.Close() }()
	info, err := srv.Inspect(ctx)
	for _, ask := range []func(context.Context, source.Querier, *source.ServerInfo) error{source.InspectRDS, source.InspectReplication, source.InspectReplicas} {
		if err == nil {
			err = ask(ctx, srv, &info)
		}
	}
	if err != nil {
		return broken(err), nil
	}
	passed, found := source.Review(info, cfg.Source())
	r.Found = append(r.Found, found...)
	r.Facts = append([]string{fmt.Sprintf("%s %s answers at %s", info.Flavor, info.Version, cfg.Source().Address())}, passed...)
	r.Facts = append(r.Facts, fmt.Sprintf("time_zone is %s: TIMESTAMPs are published in UTC, and DATETIMEs as they are stored", info.TimeZone))
	if cfg.Snapshot.EverCopies() && cfg.Snapshot.LockingFor(info) != config.LockingNone && !info.Grants.Has(source.PrivilegeReload) { // a copy that is complete needs none
		r.Found = append(r.Found, event.Finding{
			Text: fmt.Sprintf("%s lacks %s, to keep writers out for the moment in which a snapshot begins", info.Account, source.PrivilegeReload),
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
	r.Facts = append(r.Facts, fmt.Sprintf("%d tables are captured", len(tables)))
	if cfg.Snapshot.Streams() {
		for _, g := range gaps(info, cfg.Filter, tables) {
			r.Found = append(r.Found, g.Finding)
		}
		examineReplication(ctx, srv, info, &cfg, &r)
	}
	r.Found = append(r.Found, examineKeys(ctx, cfg, tables)...)
	r.Found = append(r.Found, idle(ctx, srv, info, cfg.Filter, tables)...)
	r.Found = append(r.Found, examineCascades(ctx, srv, cfg, info, tables)...)
	return r, tables
}

// examineReplication adds the state of the server's replication channels to a report.
func examineReplication(ctx context.Context, srv *source.Server, info source.ServerInfo, cfg *config.Config, r *target.Report) {
	status := monitor.CheckReplication(ctx, srv, info, &monitor.Config{Filter: cfg.Filter, LiteralName: config.LiteralName})
	for _, p := range status.Problems {
		r.Found = append(r.Found, p.Finding)
	}
	for _, channel := range status.Channels {
		if channel.Running() {
			r.Facts = append(r.Facts, fmt.Sprintf("replication is running on %s, %v behind the source", channel, max(0, channel.Lag)))
		}
	}
}

// idle tells which tables the lists name in vain: those that are not there, and those that
// the account may not read.
func idle(ctx context.Context, s source.Querier, info source.ServerInfo, filter *config.Filter, tables []*schema.Table) (found []event.Finding) {
	var known []schema.ID
	for _, t := range tables {
		known = append(known, t.ID)
	}
	for _, entry := range filter.Idle(known) {
		if id, ok := config.LiteralName(entry); ok {
			if _, err := s.Query(ctx, "SELECT 1 FROM "+schema.Backquoted(id)+" LIMIT 0"); source.IsDenied(err) {
				found = append(found, event.Finding{
					Text: fmt.Sprintf("%s may not read table %s, which table.include.list or signal.data.collection names, or there is none", info.Account, id),
					Fix:  grantSelect(id, info),
				})
				continue
			}
		}
		found = append(found, event.Finding{
			Text: entry + ", an entry of table.include.list, or signal.data.collection, matches no table: it is misspelt, or the table is still to be created, or the account may not see it",
		})
	}
	return found
}

// destination is the topic of a table's records, "" where its rows decide, and whether these
// have a key.
func (f *compatChecker) destination(t *schema.Table) (topic string, keyed bool) {
	if len(f.transforms) > 0 {
		r, _ := f.see(t)
		return r.topic, r.key != nil
	}
	topic, err := f.json.Topic(t)
	if err != nil { // the rows of such a table stop the connector, and say why
		return "", false
	}
	return topic, f.json.Keyed(t)
}

// needsOf is what a connector with these tables asks of Kafka.
func needsOf(ctx context.Context, cfg config.Config, tables []*schema.Table) (target.Needs, error) {
	n := target.Needs{Plain: cfg.Delivery == config.Disabled, Requested: cfg.Delivery == config.Requested, Tombstones: cfg.Format.Tombstones}
	f, err := newCompatChecker(ctx, cfg, nil, zap.NewNop())
	if err != nil {
		return n, err
	}
	at := map[string]int{}
	add := func(topic, keyless string) {
		i, known := at[topic]
		switch {
		case topic == "":
		case !known:
			at[topic] = len(n.Topics)
			n.Topics = append(n.Topics, target.Destination{Name: topic, Keyless: keyless})
		case n.Topics[i].Keyless == "":
			n.Topics[i].Keyless = keyless
		}
	}
	for _, t := range tables {
		if !cfg.Filter.Table(t.ID) {
			continue
		}
		topic, keyed := f.destination(t)
		if keyed {
			add(topic, "")
		} else {
			add(topic, t.ID.String())
		}
	}
	if cfg.SchemaChanges.Publish {
		add(cfg.Format.TopicPrefix, "")
	}
	if cfg.Heartbeat.Interval > 0 {
		add(cfg.Heartbeat.Topic, "")
	}
	add(cfg.TransactionTopic, "")
	add(cfg.Notifications.Topic, "")
	return n, nil
}
