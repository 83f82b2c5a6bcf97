package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/daemon"
	"cdcd/event"
)

const checkHelp = `Say of each connector in the files whether it runs on cdcd, and why not: one line a
connector. Nothing is started, and no server, broker or registry is asked. References
such as ${file:/path} are not looked up, so that it can be done on any machine.

With --connect the connector's server, the Kafka cluster of cdcd.yaml (--config) and the
schema registry are looked at, too, as a start of the connector does it. Nothing is
started or changed there. Each finding is ok, a warning or an error, with the statement,
command or setting that mends it.

A FILE is in any form that people have: what POST /connectors of Kafka Connect takes, or
PUT /connectors/NAME/config, or what GET /connectors?expand=info answers; the .properties
of Connect's standalone mode; Strimzi's KafkaConnector in YAML. Of a folder all files are
read.

If the file is the response to GET /connectors?expand=info&expand=status, the check also
warns if debezium.version does not match the Debezium version in a connector's status.

The exit code is 0 where all connectors run, 1 where one is refused, and 2 where the
command line is wrong, or a file is not there.`

// The answers of cdcd check. They are a part of its output in JSON.
const (
	runs             = "runs"
	runsWithWarnings = "runs with warnings"
	isRefused        = "refused"
)

// checked is what cdcd check says of a connector.
type checked struct {
	Connector   string   `json:"connector"` // "" where the file does not say it
	File        string   `json:"file"`
	Result      string   `json:"result"`
	Errors      []string `json:"errors"`
	Warnings    []string `json:"warnings"`
	Differences []string `json:"differences"` // from Debezium on Kafka Connect

	Findings []finding `json:"findings,omitempty"` // with --connect

	config map[string]string
}

// usageError is an error of who typed the command. The exit code is 2.
type usageError struct{ error }

// Unwrap returns what is wrong.
func (m usageError) Unwrap() error { return m.error }

func checkCommand() *cobra.Command {
	var config string
	var connect, asJSON bool
	cmd := &cobra.Command{
		Use:   "check FILE...",
		Short: "Say whether connectors would run, without starting any",
		Long:  checkHelp,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usageError{errors.New("check needs the files of connectors, as in: cdcd check connectors.d")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, files []string) error {
			write := printChecked
			if asJSON {
				write = printCheckedJSON
			}
			all, err := check(config, files)
			if err != nil {
				return usageError{err}
			}
			if connect {
				s, err := settingsFor(config)
				if err != nil {
					return usageError{err}
				}
				connectAll(cmd.Context(), s, all)
			}
			return errors.Join(write(cmd.OutOrStdout(), all), refusedOf(all))
		},
	}
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{err} })
	cmd.Flags().StringVar(&config, "config", "", "a cdcd.yaml whose worker section counts for connectors that name no converter, and whose Kafka cluster --connect looks at")
	cmd.Flags().BoolVar(&connect, "connect", false, "look at the server, the Kafka cluster and the schema registry, too, without changing anything")
	jsonFlags(cmd, &asJSON, "print JSON")
	return cmd
}

// check judges the connectors of files and folders. An error means that one cannot be read.
func check(yamlPath string, paths []string) (all []checked, err error) {
	var worker config.Worker
	if yamlPath != "" {
		c, err := daemon.LoadConfig(yamlPath)
		if err != nil {
			return nil, err
		}
		worker = c.ConnectorWorker()
	}
	for _, path := range paths {
		files, err := connectorsIn(path, yamlPath)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			all = append(all, judge(worker, f))
		}
	}
	return all, nil
}

// connectorsIn reads a file, or a folder of them.
func connectorsIn(path, config string) ([]configfile.Connector, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	reader := configfile.Reader{All: true}
	if info.IsDir() {
		folder, err := reader.Folder(path, config)
		return folder.Connectors, err
	}
	files := reader.File(path)
	if len(files) == 0 {
		files = []configfile.Connector{{Path: path, Err: fmt.Errorf("%s: holds no connector: none has connector.class", path)}}
	}
	return files, nil
}

// judge checks a connector's configuration without connecting to a server.
func judge(worker config.Worker, f configfile.Connector) checked {
	c := checked{Connector: f.Name, File: f.Path, config: f.Config, Result: runs, Errors: []string{}, Warnings: []string{}, Differences: []string{}}
	if f.Err != nil {
		c.Result, c.Errors = isRefused, []string{strings.TrimPrefix(f.Err.Error(), f.Path+": ")}
		return c
	}
	warnings, err := worker.Inspect(f.Name, f.Config)
	for _, w := range warnings {
		if w.Differs {
			c.Differences = append(c.Differences, w.String())
		} else {
			c.Warnings = append(c.Warnings, w.String())
		}
	}
	for _, name := range f.Repeated {
		c.Warnings = append(c.Warnings, name+": is there twice, and the last one counts")
	}
	if w := versionWarning(worker, f.Config, f.PluginVersion); w != "" {
		c.Warnings = append(c.Warnings, w)
	}
	if f.Config["value.converter"] == "" && worker.Properties["value.converter"] == "" {
		c.Differences = append(c.Differences, "value.converter: is not set: Kafka Connect takes its worker's, and cdcd writes JSON with schemas unless cdcd.yaml has another in its section worker")
	}
	for _, problem := range problemsOf(err) {
		if errors.Is(problem, fs.ErrNotExist) { // it may be where the connector runs
			c.Warnings = append(c.Warnings, problem.Error())
			continue
		}
		c.Errors = append(c.Errors, problem.Error())
	}
	switch {
	case len(c.Errors) > 0:
		c.Result = isRefused
	case len(c.Warnings) > 0:
		c.Result = runsWithWarnings
	}
	return c
}

// problemsOf takes the error of a configuration apart.
func problemsOf(err error) (all []error) {
	if err == nil {
		return nil
	}
	if inner := errors.Unwrap(err); inner != nil {
		if _, several := inner.(interface{ Unwrap() []error }); several {
			return problemsOf(inner)
		}
	}
	several, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	for _, one := range several.Unwrap() {
		all = append(all, problemsOf(one)...)
	}
	return all
}

func printChecked(w io.Writer, all []checked) error {
	for _, c := range all {
		if _, err := fmt.Fprintln(w, event.Printable(c.line())); err != nil {
			return err
		}
		if err := printFindings(w, c.Findings); err != nil {
			return err
		}
	}
	return nil
}

// line says first what has to be done first: a connector that is refused has its errors only.
func (c *checked) line() string {
	line := cmp.Or(c.Connector, c.File) + ": " + c.Result
	if c.Result == isRefused && len(c.Errors) == 0 {
		return line // the findings below say why
	}
	if c.Result == isRefused {
		return line + ": " + strings.Join(c.Errors, "; ")
	}
	if len(c.Warnings) > 0 {
		line += ": " + strings.Join(c.Warnings, "; ")
	}
	if len(c.Differences) > 0 {
		line += ". Differs from Debezium: " + strings.Join(c.Differences, "; ")
	}
	return line
}

func printCheckedJSON(w io.Writer, all []checked) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(append([]checked{}, all...))
}

// refusedOf is nil where all connectors run.
func refusedOf(all []checked) error {
	refused := 0
	for _, c := range all {
		if c.Result == isRefused {
			refused++
		}
	}
	if refused == 0 {
		return nil
	}
	return fmt.Errorf("%d of %d connectors would not run", refused, len(all))
}
