package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/daemon"
)

const checkHelp = `Check whether each connector in the files can run on cdcd. No daemon is needed.
By default the check opens no connection and does not resolve references such as
${file:/path}, so it works on any machine. With --config it first checks cdcd.yaml
as "cdcd run" does, and prints the warnings on stderr.

With --connect it also checks the database server, Kafka or Pulsar in --config,
and the schema registry, without changing them. It writes and deletes a test
object in each object store, and asks the running nodes whether they share an
archive directory. For automatic repairs and scheduled verifications, it tests
this machine's work directory. Each finding is ok, a warning or an error,
usually with the statement, command or setting that fixes it. To test only the
database login, from a running node, use "cdcd connectors validate".

It also lists the topics that online schema changes left for their helper tables.

--connect cannot check write access to the transactional ID, or topics that row
values choose. Kafka commands in a fix expect an administrator's credentials in
client.properties. --json prints a list with connector, file, result, errors,
warnings, differences and, with --connect, findings (level, part, text, fix).

FILE is one of these, or a directory of them:

  - the JSON body of Kafka Connect's POST /connectors or PUT /connectors/NAME/config
  - the response to GET /connectors?expand=info; with &expand=status, the check
    warns if debezium.version does not match the running Debezium
  - a .properties file of Kafka Connect's standalone mode
  - Debezium Server's application.properties, with a Kafka or Pulsar sink
  - a Strimzi KafkaConnector in YAML

The exit code is 0 if all connectors can run, 1 if one is refused, and 2 if the
command line or cdcd.yaml is invalid or a file is missing.`

// The results of cdcd check. They are part of the JSON output and must not change.
const (
	resultRuns     = "runs"
	resultWarnings = "runs with warnings"
	resultRefused  = "refused"
)

// checkResult is the result of cdcd check for one connector.
type checkResult struct {
	Connector   string   `json:"connector"` // connector name; "" if the file sets none
	File        string   `json:"file"`
	Result      string   `json:"result"`
	Errors      []string `json:"errors"`
	Warnings    []string `json:"warnings"`
	Differences []string `json:"differences"` // differences from Debezium

	PublishedTopics []string  `json:"published_topics,omitempty"` // the topics of contracts
	Findings        []finding `json:"findings,omitempty"`         // results of the --connect checks

	config map[string]string
}

// usageError is an invalid command line. The exit code is 2.
type usageError struct{ error }

func wrapFlagError(_ *cobra.Command, err error) error { return usageError{err} }

// Unwrap returns the underlying error.
func (m usageError) Unwrap() error { return m.error }

func checkCommand() *cobra.Command {
	var config string
	var connect, asJSON bool
	cmd := &cobra.Command{
		Use:   "check FILE...",
		Short: "Check connector files without running them",
		Long:  checkHelp,
		Example: `  cdcd check shop.json
  cdcd check --connect --config cdcd.yaml connectors.d`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usageError{errors.New("check requires a connector file or directory, for example: cdcd check connectors.d")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, files []string) error {
			write := printResults
			if asJSON {
				write = printResultsJSON
			}
			node, err := checkNodeConfig(cmd, config, connect)
			if err != nil {
				return usageError{err}
			}
			all, err := checkFiles(node, config, files)
			if err != nil {
				return usageError{err}
			}
			if connect {
				s, err := settingsFor(config)
				if err != nil {
					return usageError{err}
				}
				checkAllServers(cmd.Context(), s, all)
			}
			return errors.Join(write(cmd.OutOrStdout(), all), refusedError(all))
		},
	}
	cmd.SetFlagErrorFunc(wrapFlagError)
	cmd.Flags().StringVar(&config, "config", "", "cdcd.yaml to check, with the worker defaults and the brokers")
	cmd.Flags().BoolVar(&connect, "connect", false, "also check the database server, Kafka or Pulsar, the schema registry and the object store")
	jsonFlags(cmd, &asJSON, "print JSON")
	return cmd
}

// checkNodeConfig loads and checks cdcd.yaml, if there is one, and prints its warnings.
func checkNodeConfig(cmd *cobra.Command, path string, resolve bool) (daemon.Config, error) {
	if path == "" {
		return daemon.Config{}, nil
	}
	node, warnings, err := daemon.CheckConfig(cmd.Context(), path, resolve)
	for _, w := range warnings {
		printfTo(cmd.ErrOrStderr())("warning: %s: %s\n", path, w)
	}
	return node, err
}

// checkFiles checks the connectors in files and directories. It returns an error if a path
// cannot be read.
func checkFiles(node daemon.Config, yamlPath string, paths []string) (all []checkResult, err error) {
	var dir configfile.Folder // the connectors directory, as the daemon reads it
	if yamlPath != "" {
		// Ignore the error: the directory may exist only on the machine that runs the daemon.
		dir, _ = node.Connectors.Reader().Folder(node.Connectors.Directory, yamlPath)
	}
	unusable := unusableConnectors(node, dir)
	for _, path := range paths {
		files := watchedConnectors(node, dir, path)
		if len(files) == 0 {
			if files, err = readConnectors(path, yamlPath); err != nil {
				return nil, err
			}
			markUnusable(files, unusable)
		}
		for _, f := range files {
			f.Config = node.PinDestination(f.Config)
			all = append(all, checkConnector(node.ConnectorWorker(), f))
		}
	}
	return all, nil
}

// watchedConnectors returns the entries of dir for path, if that is the watched directory or one of
// its files. They include errors that only a watching daemon reports.
func watchedConnectors(c daemon.Config, dir configfile.Folder, path string) []configfile.Connector {
	switch {
	case !c.Connectors.Watch:
		return nil
	case isSameFile(path, c.Connectors.Directory):
		return dir.Connectors
	}
	return slices.DeleteFunc(slices.Clone(dir.Connectors), func(f configfile.Connector) bool { return !isSameFile(f.Path, path) })
}

// markUnusable copies each error of unusable to the connectors of the same file.
func markUnusable(files, unusable []configfile.Connector) {
	for _, u := range unusable {
		for i, f := range files {
			if f.Err == nil && isSameFile(u.Path, f.Path) {
				files[i].Err = u.Err
			}
		}
	}
}

// unusableConnectors returns the files and connectors of dir that the daemon would skip or
// reject, each with the reason. This separate check is needed because, by default, the daemon
// accepts fewer file formats than cdcd check does.
func unusableConnectors(c daemon.Config, dir configfile.Folder) (unusable []configfile.Connector) {
	reader := c.Connectors.Reader()
	fix := "set connectors: {directory: DIR, formats: all} in cdcd.yaml, or convert it to a *.json file with name and config"
	if reader.All {
		fix = "use the extension .json, .properties or .yaml"
	}
	for _, name := range dir.PassedOver {
		path := filepath.Join(c.Connectors.Directory, name)
		unusable = append(unusable, configfile.Connector{Path: path, Err: fmt.Errorf("the daemon ignores %s; %s", name, fix)})
	}
	for _, f := range dir.Connectors {
		if f.Err != nil && !reader.All {
			f.Err = fmt.Errorf("the daemon rejects %w", f.Err)
			unusable = append(unusable, f)
		}
	}
	return unusable
}

func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// readConnectors reads the connectors in a file or directory.
func readConnectors(path, config string) ([]configfile.Connector, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	reader := configfile.Reader{All: true}
	if info.IsDir() {
		dir, err := reader.Folder(path, config)
		return dir.Connectors, err
	}
	files := reader.File(path)
	if len(files) == 0 {
		files = []configfile.Connector{{Path: path, Err: fmt.Errorf("%s: no connector found: the file must contain connector.class or kind: KafkaConnector, or be a Debezium Server configuration in .properties format", path)}}
	}
	return files, nil
}

// checkConnector checks a connector's configuration without connecting to a server.
func checkConnector(worker config.Worker, f configfile.Connector) checkResult {
	c := checkResult{Connector: f.Name, File: f.Path, config: f.Config, Result: resultRuns, Errors: []string{}, Warnings: []string{}, Differences: []string{}}
	if f.Err != nil {
		c.Result, c.Errors = resultRefused, []string{strings.TrimPrefix(f.Err.Error(), f.Path+": ")}
		return c
	}
	warnings, err := worker.Inspect(f.Name, f.Config)
	for _, w := range warnings {
		if w.Differs {
			c.Differences = append(c.Differences, f.LocateProperties(w.String()))
		} else {
			c.Warnings = append(c.Warnings, f.LocateProperties(w.String()))
		}
	}
	c.Warnings = append(c.Warnings, f.Warnings...)
	c.addPublishedTopics()
	for _, name := range f.Repeated {
		c.Warnings = append(c.Warnings, name+": duplicate property; the last value is used")
	}
	if w := versionWarning(worker, f.Config, f.PluginVersion); w != "" {
		c.Warnings = append(c.Warnings, w)
	}
	if f.Config["value.converter"] == "" && worker.Properties["value.converter"] == "" {
		c.Differences = append(c.Differences, "value.converter: not set; cdcd uses JSON with schemas, not your Connect worker's converter")
	}
	for _, problem := range splitErrors(err) {
		if errors.Is(problem, fs.ErrNotExist) { // the referenced file may exist where the daemon runs
			c.Warnings = append(c.Warnings, f.LocateProperties(problem.Error()))
			continue
		}
		// One line of a Debezium Server file can set an option of all three converters.
		if text := f.LocateProperties(problem.Error()); !slices.Contains(c.Errors, text) {
			c.Errors = append(c.Errors, text)
		}
	}
	switch {
	case len(c.Errors) > 0:
		c.Result = resultRefused
	case len(c.Warnings) > 0:
		c.Result = resultWarnings
	}
	return c
}

// splitErrors flattens the joined errors of a configuration.
func splitErrors(err error) (all []error) {
	if err == nil {
		return nil
	}
	if inner := errors.Unwrap(err); inner != nil {
		if _, several := inner.(interface{ Unwrap() []error }); several {
			return splitErrors(inner)
		}
	}
	several, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	for _, one := range several.Unwrap() {
		all = append(all, splitErrors(one)...)
	}
	return all
}

func printResults(w io.Writer, all []checkResult) error {
	var text strings.Builder
	for _, c := range all {
		printfTo(&text)("%s\n", c.summaryLine())
		if len(c.PublishedTopics) > 0 && c.Result != resultRefused {
			fmt.Fprintln(&text, "  published topics:", strings.Join(c.PublishedTopics, ", "))
		}
		printFindings(&text, c.Findings)
	}
	_, err := io.WriteString(w, text.String())
	return err
}

// summaryLine returns the connector's line of output. For a refused connector it lists only the
// errors, which must be fixed first.
func (c *checkResult) summaryLine() string {
	line := cmp.Or(c.Connector, c.File) + ": " + c.Result
	if c.Result == resultRefused && len(c.Errors) == 0 {
		return line // printFindings prints the reason below this line
	}
	if c.Result == resultRefused {
		return line + ": " + strings.Join(c.Errors, "; ")
	}
	if len(c.Warnings) > 0 {
		line += ": " + strings.Join(c.Warnings, "; ")
	}
	if len(c.Differences) > 0 {
		if !strings.HasSuffix(line, "?") {
			line += "."
		}
		line += " Differs from Debezium: " + strings.Join(c.Differences, "; ")
	}
	return line
}

func printResultsJSON(w io.Writer, all []checkResult) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(append([]checkResult{}, all...))
}

// refusedError returns an error if any connector is refused.
func refusedError(all []checkResult) error {
	refused := 0
	for _, c := range all {
		if c.Result == resultRefused {
			refused++
		}
	}
	if refused == 0 {
		return nil
	}
	return fmt.Errorf("%d of %d connectors would not run", refused, len(all))
}
