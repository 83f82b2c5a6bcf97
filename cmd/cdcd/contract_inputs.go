package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/contract/impact"
	"cdcd/internal/contract/offline"
	"cdcd/internal/contract/sqlfiles"
	"cdcd/schema"
	"cdcd/source"
)

// contractInputs holds the flags that select connectors and table definitions.
type contractInputs struct {
	nodeFlags
	dump, dsn, flavor string
	lowerCase         bool
	files, only       []string
}

func (f *contractInputs) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.dump, "schema", "", "read table definitions from this output of mysqldump --no-data; - is stdin")
	flags.StringVar(&f.dsn, "mysql", "", "read table definitions from this server, given as for cdcd tail")
	flags.StringSliceVar(&f.only, "only", nil, "use only the connectors with these names")
	flags.StringVar(&f.flavor, "flavor", "", "SQL dialect without --mysql: mysql or mariadb (default: from connector.class, or mysql)")
	flags.BoolVar(&f.lowerCase, "lower-case-table-names", false, "the server has lower_case_table_names=1; --mysql detects this")
	f.registerConnectorFlags(cmd)
}

// registerConnectorFlags registers the flags that locate connector files and the cluster.
func (f *contractInputs) registerConnectorFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.files, "connector-file", nil, "connector file or directory; repeatable")
	flags.Var(flags.Lookup("connector-file").Value, "connector", "same as --connector-file")
	hideFlags(cmd, "connector")
	addConfigFlag(flags, &f.config)
	f.nodeFlags.register(cmd)
}

func (f *contractInputs) validate() error {
	if f.dump != "" && f.dsn != "" {
		return errors.New("--schema cannot be combined with --mysql")
	}
	if f.flavor != "" && connectorClasses[f.flavor] == "" {
		return fmt.Errorf("--flavor %q: must be mysql or mariadb", f.flavor)
	}
	return nil
}

// hasDefinitions reports whether a dump or a server provides the table definitions.
func (f *contractInputs) hasDefinitions() bool { return f.dump != "" || f.dsn != "" }

func (f *contractInputs) isSelected(name string) bool {
	return len(f.only) == 0 || slices.Contains(f.only, name)
}

const definitionsRequired = "table definitions require --schema, --mysql"

// fetchConnectors returns the selected connectors of the cluster, or none if the flags require
// no cluster. If it cannot locate the cluster, the error starts with alternative.
func (f *contractInputs) fetchConnectors(ctx context.Context, alternative string) (all []*offline.Connector, err error) {
	if f.node == "" && f.hasDefinitions() {
		return nil, nil
	}
	node, err := f.newClient()
	if err != nil {
		return nil, fmt.Errorf("%s or a running cluster: %w", alternative, err)
	}
	get := func(path string, into any) error {
		if err := node.doJSON(ctx, http.MethodGet, path, nil, into); err != nil {
			return fmt.Errorf("read the cluster's connectors: %w", err)
		}
		return nil
	}
	var names []string
	if err := get("/connectors", &names); err != nil {
		return nil, err
	}
	slices.Sort(names)
	for _, name := range names {
		if !f.isSelected(name) {
			continue
		}
		c := &offline.Connector{Config: map[string]string{}}
		if err := get(connectorPath(name, "definitions"), c); err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// addConnectorFiles adds the connectors of --connector-file to the running ones. A file replaces the
// configuration of the running connector with its name.
func (f *contractInputs) addConnectorFiles(cmd *cobra.Command, all []*offline.Connector) ([]*offline.Connector, error) {
	var worker config.Worker
	if cmd.Flags().Changed("config") {
		c, err := daemon.LoadConfig(f.config)
		if err != nil {
			return nil, err
		}
		worker = c.ConnectorWorker()
	}
	files, err := f.readConnectorFiles()
	if err != nil {
		return nil, err
	}
	index := func(name string) int {
		return slices.IndexFunc(all, func(c *offline.Connector) bool { return c.Name == name })
	}
	for _, file := range files {
		switch i := index(file.Name); {
		case file.Err != nil:
			return nil, file.Err
		case !f.isSelected(file.Name):
		case i < 0:
			all = append(all, &offline.Connector{Name: file.Name, Config: file.Config, Worker: worker.Properties, Local: true})
		case all[i].Local:
			return nil, fmt.Errorf("%s: another file also defines connector %s; pass only one of the files", file.Path, file.Name)
		default:
			all[i].Config, all[i].Local, all[i].ContractFiles = file.Config, true, file.ContractFiles()
		}
	}
	for _, name := range f.only {
		if index(name) < 0 {
			return nil, fmt.Errorf("unknown connector %s; check the name, or pass --connector-file or --node", name)
		}
	}
	return all, nil
}

func (f *contractInputs) readConnectorFiles() (all []configfile.Connector, err error) {
	for _, path := range f.files {
		files, err := readConnectors(path, f.config)
		if err != nil {
			return nil, err
		}
		if len(files) == 0 {
			return nil, fmt.Errorf("--connector-file %s: the directory contains no connector", path)
		}
		all = append(all, files...)
	}
	return all, nil
}

// defaultConnector returns a connector without change topics, for contracts that have no other.
func defaultConnector() *offline.Connector {
	return &offline.Connector{Name: "default", Local: true, Config: map[string]string{
		"connector.class": connectorClasses["mysql"], "topic.prefix": "cdcd-contract-check", "table.exclude.list": ".*",
	}}
}

// connectorGroup is a set of connectors that share table definitions.
type connectorGroup struct {
	configs []config.Config
	tracker *schema.Tracker
}

// loadGroups pairs connectors with definitions. If shared is false, each uses its own from the
// cluster. Otherwise there is one group, which has no tables without --schema or --mysql.
func (f *contractInputs) loadGroups(cmd *cobra.Command, connectors []*offline.Connector, database string, shared bool) (groups []connectorGroup, err error) {
	var all connectorGroup
	for _, c := range connectors {
		cfg, err := c.Parse()
		if err != nil {
			return nil, err
		}
		all.configs = append(all.configs, cfg)
		if shared {
			continue
		}
		g := connectorGroup{[]config.Config{cfg}, f.newTracker(cfg.Flavor)}
		if err := c.Restore(g.tracker); err != nil {
			return nil, err
		}
		// A server without the database is not the one that is being migrated.
		id := g.tracker.Stored(schema.ID{Database: database})
		if slices.ContainsFunc(g.tracker.Versions(), func(t *schema.Table) bool { return t.ID.Database == id.Database }) {
			groups = append(groups, g)
		}
	}
	if shared {
		all.tracker, err = f.loadDefinitions(cmd, all.configs[0].Flavor, database)
		if err == nil && all.tracker.Flavor() == schema.FlavorMariaDB { // the default connector is for MySQL
			all.configs[0].Format.Connector = string(event.MariaDB)
		}
		return []connectorGroup{all}, err
	}
	if len(groups) == 0 {
		return nil, fmt.Errorf("no connector of the cluster tracks database %q; pass --schema or --mysql", database)
	}
	return groups, nil
}

func (f *contractInputs) newTracker(flavor event.Flavor) *schema.Tracker {
	options := []schema.Option{schema.WithFlavor(cmp.Or(event.Flavor(f.flavor), flavor).Dialect())}
	if f.lowerCase {
		options = append(options, schema.WithLowerCaseNames())
	}
	return schema.New(options...)
}

func (f *contractInputs) loadDefinitions(cmd *cobra.Command, flavor event.Flavor, database string) (*schema.Tracker, error) {
	if f.dsn != "" {
		return loadServerDefinitions(cmd.Context(), f.dsn)
	}
	tracker := f.newTracker(flavor)
	if f.dump == "" {
		return tracker, nil
	}
	statements, err := sqlfiles.ReadDump(f.dump, cmd.InOrStdin())
	if err != nil {
		return nil, err
	}
	return tracker, impact.LoadDump(tracker, statements, database)
}

// loadServerDefinitions needs no replication privileges and no binlog.
func loadServerDefinitions(ctx context.Context, dsn string) (*schema.Tracker, error) {
	props, err := (&sourceFlags{dsn: dsn}).properties("contract")
	if err != nil {
		return nil, err
	}
	cfg, _, err := config.Worker{}.ParseConfig("--mysql", props)
	if err != nil {
		return nil, err
	}
	srv, err := source.Dial(ctx, cfg.Source())
	if err != nil {
		return nil, err
	}
	defer srv.Close()
	var info source.ServerInfo
	if err := source.InspectVariables(ctx, srv, &info); err != nil {
		return nil, err
	}
	tracker := schema.New(schema.WithFlavor(info.Flavor.Dialect()), schema.WithDefaultEngine(info.DefaultEngine),
		schema.WithRelease(info.Release.Major, info.Release.Minor, info.Release.Patch))
	if err := schema.Load(ctx, srv, tracker); err != nil {
		return nil, err
	}
	return tracker, schema.NewSession(tracker, "").LoadViews(ctx, srv)
}
