package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/internal/contract/impact"
	"cdcd/internal/contract/offline"
	"cdcd/internal/contract/sqlfiles"
	"cdcd/internal/health/humanize"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/registry"
)

const contractCheckHelp = `Apply migrations in memory, and report each statement that would stop a connector
or break a topic's consumers. Without migrations, check only the contracts.

MIGRATION is an SQL file, a directory of Flyway, golang-migrate, goose, dbmate,
Prisma or sql-migrate, or - for stdin. Files run in version order, without their
down migrations. Use --after to skip those that the database already has.

Table definitions come from the first of these that applies:

  - a dump (--schema) or a server (--mysql)
  - the cluster at --node
  - the migrations up to --after, with --connector-file or --contract
  - the cluster in --config

A cluster also provides its connectors and contracts. Local files replace them, and
the edit must be compatible. The check needs none of a connector's secrets.

To accept a finding, write "-- cdcd:accept CODE" on the line before its statement.

The exit code is 0 if no finding is an error, 1 if one is, and 2 if the check
could not run.`

// contractCheckFlags are the flags of cdcd contract check.
type contractCheckFlags struct {
	contractInputs
	migrations                      sqlfiles.Options
	contracts, placeholders         []string
	database, compatibility, output string
	asJSON                          bool
}

func contractCheckCommand() *cobra.Command {
	var f contractCheckFlags
	cmd := &cobra.Command{
		Use:   "check [MIGRATION...]",
		Short: "Check migrations against contracts and change topics",
		Long:  contractCheckHelp,
		Example: `  cdcd contract check V42__rename.sql --schema schema.sql --database shop --connector-file shop.json
  cdcd contract check migrations --after 41 --database shop --contract contracts --output github
  cdcd contract check V42__rename.sql --database shop --node https://cdcd.example.com --token '${env:TOKEN}'`,
		Args: cobra.ArbitraryArgs,
		RunE: f.run,
	}
	cmd.SetFlagErrorFunc(wrapFlagError)
	f.register(cmd)
	flags := cmd.Flags()
	flags.StringArrayVar(&f.contracts, "contract", nil, "contract file or directory; repeatable")
	flags.StringVar(&f.database, "database", "", "default database of the migrations and the dump")
	flags.StringVar(&f.migrations.After, "after", "", "check only the migrations after this version")
	flags.StringArrayVar(&f.migrations.Ignore, "ignore", nil, "skip migration files and directories with this name, such as '*.go'; repeatable")
	flags.StringArrayVar(&f.placeholders, "placeholder", nil, "NAME=VALUE for ${NAME} in migrations; repeatable")
	flags.StringVar(&f.compatibility, "compatibility", "BACKWARD", "compatibility level of the schema registry; if omitted, AWS Glue uses the converter's")
	flags.StringVar(&f.output, "output", "text", "output format: text, json, or github for annotations in GitHub Actions")
	flags.BoolVar(&f.asJSON, "json", false, "same as --output json")
	return cmd
}

func (f *contractCheckFlags) run(cmd *cobra.Command, paths []string) error {
	if !cmd.Flags().Changed("compatibility") {
		f.compatibility = "" // each converter's own default
	}
	if f.asJSON {
		f.output = "json"
	}
	if !slices.Contains([]string{"text", "json", "github"}, f.output) {
		return usageError{fmt.Errorf("--output %q: must be text, json or github", f.output)}
	}
	r := contractReport{Findings: []impact.Finding{}, seen: map[impact.Finding]bool{}}
	err := f.check(cmd, paths, &r)
	switch {
	case cmd.Context().Err() != nil: // other commands exit with 0 after a signal
		err = errors.New("the check was interrupted")
	case err == nil:
		err = r.write(cmd.OutOrStdout(), f.output)
	case f.output == "github":
		_, _ = fmt.Fprint(cmd.OutOrStdout(), formatAnnotation(errorFinding("cdcd contract check", err)))
	}
	if err != nil {
		return usageError{err}
	}
	if r.Errors > 0 {
		return fmt.Errorf("the check found %s", humanize.Plural(r.Errors, "error"))
	}
	return nil
}

func (f *contractCheckFlags) check(cmd *cobra.Command, paths []string, r *contractReport) error {
	level, err := registry.ParseLevel(f.compatibility)
	if err := errors.Join(err, f.validate()); err != nil {
		return err
	}
	replay := !f.hasDefinitions() && f.node == "" && f.migrations.After != "" && len(f.files)+len(f.contracts) > 0
	applied, pending, err := f.readMigrations(cmd, paths, replay)
	if err != nil {
		return err
	}
	var connectors []*offline.Connector
	if !replay {
		if connectors, err = f.fetchConnectors(cmd.Context(), definitionsRequired); err != nil {
			return err
		}
	}
	if connectors, err = f.applyLocalFiles(cmd, connectors, r); err != nil {
		return err
	}
	groups, err := f.loadGroups(cmd, connectors, f.database, replay || f.hasDefinitions())
	if err != nil {
		return err
	}
	if err := replayMigrations(cmd.Context(), groups[0].tracker, applied, f.database); err != nil {
		return err
	}
	r.Statements = len(pending)
	return r.checkGroups(cmd.Context(), groups, pending, impact.Options{Database: f.database, Compatibility: level})
}

// checkGroups adds the findings for each group. A check that covers no table fails.
func (r *contractReport) checkGroups(ctx context.Context, groups []connectorGroup, statements []sqlfiles.Statement, options impact.Options) error {
	captured := map[schema.ID]bool{}
	for _, g := range groups {
		tables := g.tracker.Tables()
		findings, err := impact.Check(ctx, g.configs, g.tracker, statements, options)
		if err != nil {
			return err
		}
		r.add(findings...)
		tables = append(tables, g.tracker.Tables()...)
		for _, cfg := range g.configs {
			r.Connectors = append(r.Connectors, cfg.Name)
			for _, t := range tables {
				if cfg.Filter.Table(t.ID) {
					captured[t.ID] = true
				}
			}
		}
	}
	if r.Tables = len(captured); r.Tables == 0 && r.Errors == 0 {
		return errors.New("nothing to check: no connector or contract reads any of the defined tables; verify --database and the table definitions")
	}
	return nil
}

func (f *contractCheckFlags) readMigrations(cmd *cobra.Command, paths []string, replay bool) (applied, pending []sqlfiles.Statement, err error) {
	if f.dump == sqlfiles.Stdin && slices.Contains(paths, sqlfiles.Stdin) {
		return nil, nil, errors.New("stdin cannot provide both --schema and a migration")
	}
	o := f.migrations
	o.Stdin, o.ReadApplied, o.Placeholders = cmd.InOrStdin(), replay, map[string]string{}
	if f.database != "" {
		o.Placeholders["flyway:defaultschema"], o.Placeholders["flyway:database"] = f.database, f.database
	}
	for _, text := range f.placeholders {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, nil, errors.New("--placeholder must have the form NAME=VALUE")
		}
		o.Placeholders[strings.ToLower(name)] = value
	}
	return o.Read(paths...)
}

// applyLocalFiles applies --connector-file and --contract to the running connectors, and reports the
// edits that the cluster would reject.
func (f *contractCheckFlags) applyLocalFiles(cmd *cobra.Command, running []*offline.Connector, r *contractReport) (all []*offline.Connector, err error) {
	if all, err = f.addConnectorFiles(cmd, running); err != nil {
		return nil, err
	}
	if len(all) == 0 {
		if len(f.contracts) == 0 {
			return nil, errors.New("nothing to check: no connector or contract found; pass --connector-file or --contract")
		}
		all = append(all, defaultConnector())
	}
	text, overrides, err := configfile.ReadContracts(f.contracts...)
	if err != nil {
		return nil, err
	}
	if err := offline.SetContracts(all, text); err != nil {
		return nil, err
	}
	for _, c := range running {
		if err := r.checkEdit(c, overrides); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// checkEdit compares a connector's contracts with the published ones. It prefers the copies that
// were parsed from files, because a position in cdcd.contracts is of no use to the user.
func (r *contractReport) checkEdit(c *offline.Connector, overrides []*contract.Contract) error {
	next, err := c.Contracts()
	if err != nil {
		return err
	}
	_, inFiles, err := configfile.ReadContracts(c.ContractFiles...)
	if err != nil {
		return err
	}
	inFiles = slices.Concat(overrides, inFiles)
	for i := range next {
		if j := slices.IndexFunc(inFiles, func(other *contract.Contract) bool { return other.Topic == next[i].Topic }); j >= 0 {
			next[i] = inFiles[j]
		}
	}
	old := config.Contracts(c.Published...)
	for i := range old {
		if err := contract.CheckEdit(old[i:i+1], next); err != nil {
			f := errorFinding("incompatible-edit", err)
			f.Connector, f.Topic = c.Name, old[i].Topic
			r.add(f)
		}
	}
	return nil
}

// replayMigrations builds table definitions. It fails at a statement with an unknown effect.
func replayMigrations(ctx context.Context, tracker *schema.Tracker, applied []sqlfiles.Statement, database string) error {
	findings, err := impact.Check(ctx, nil, tracker, applied, impact.Options{Database: database})
	for _, f := range findings {
		if f.Severity == impact.Error {
			return &sqlfiles.Error{File: f.File, Line: f.Line, Column: f.Column, Message: "cannot build the table definitions: " + f.Message + "; pass a dump with --schema"}
		}
	}
	return err
}
