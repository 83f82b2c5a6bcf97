package kafkatest

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"

	"golang.org/x/sync/errgroup"
)

// Release is a version of Kafka.
type Release string

// The releases.
const (
	Newest Release = "4.3.1" // that of pom.xml
	Oldest Release = "3.6.2" // of the first line that cdcd writes to exactly once
)

//go:embed pom.xml
var pom string

// jars is the cache's folder of a Kafka's jars.
func (r Release) jars() fetch.Item {
	recipe := strings.Replace(pom, string(Newest), string(r), 1)
	return fetch.Item{
		Name: "kafka-" + string(r), Recipe: recipe,
		Make: func(ctx context.Context, dir string) (string, error) {
			return "Kafka " + string(r), fetch.Jars(ctx, dir, []byte(recipe))
		},
	}
}

// local is the provider of brokers that Java runs on this machine.
func local(ctx context.Context, config Config, logf fetch.Logf) (*Cluster, error) {
	if err := needJava(); err != nil {
		return nil, err
	}
	e, err := config.Release.jars().Get(ctx)
	if err != nil {
		return nil, err
	}
	if e.Fresh {
		logf("kafkatest: fetched %s", e.Got)
	}
	q, err := config.Release.quick(e).Get(ctx)
	if err != nil {
		return nil, err
	}
	c, err := launch(ctx, config, e.Dir, q.Dir)
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	logf("kafkatest: Kafka %s, transaction.version %d, on this machine at %s",
		config.Release, config.TransactionVersion, c.Bootstrap())
	return c, nil
}

func needJava() error {
	if _, err := exec.LookPath("java"); err != nil {
		return fmt.Errorf("%w: no java (install default-jre-headless)", fetch.ErrUnavailable)
	}
	return nil
}

// launch makes the brokers' folders and starts them; quick is "" while there is none
// yet. The cluster it returns is to be closed, error or not.
func launch(ctx context.Context, config Config, jars, quick string) (*Cluster, error) {
	c, nodes := &Cluster{}, make([]*process, config.Brokers)
	if config.ZooKeeper {
		var err error
		if c.keeper, err = startKeeper(jars); err != nil {
			return c, err
		}
	}
	for i := range nodes {
		nodes[i] = &process{config: config, jars: jars, quick: quick, node: i + 1}
		if err := nodes[i].reserve(); err != nil {
			return c, errors.Join(err, nodes[i].end(ctx, remove))
		}
		c.brokers = append(c.brokers, nodes[i])
	}
	id := randomID()
	g, ctx := errgroup.WithContext(ctx)
	for i, n := range nodes {
		text := properties(config, nodes, i, c.keeper)
		g.Go(func() error {
			if err := n.format(ctx, text, id); err != nil {
				return err
			}
			return n.start(ctx)
		})
	}
	return c, g.Wait()
}

// process is a broker, and controller, that runs on this machine.
type process struct {
	config     Config
	jars       string
	quick      string // see the function
	node       int    // its id
	dir        *machine.Dir
	client     *machine.Port // where clients and brokers connect
	controller *machine.Port // where controllers connect
	running    *machine.Process
	killed     time.Time
}

var _ broker = (*process)(nil)

func (p *process) reserve() (err error) {
	if p.dir, err = machine.DataDir(); err != nil {
		return err
	}
	if p.client, err = machine.ReservePort(); err != nil {
		return err
	}
	p.controller, err = machine.ReservePort()
	return err
}

func (p *process) propertiesFile() string { return filepath.Join(p.dir.Path, "server.properties") }
func (p *process) logFile() string        { return filepath.Join(p.dir.Path, "log") }
func (p *process) data() string           { return filepath.Join(p.dir.Path, "data") }

// format writes the configuration and lays out the data folder.
func (p *process) format(ctx context.Context, properties, id string) error {
	if err := os.WriteFile(p.propertiesFile(), []byte(properties), 0o644); err != nil {
		return err
	}
	if p.config.ZooKeeper { // brokers do it themselves
		return nil
	}
	if p.quick != "" {
		return p.lay(id)
	}
	args := []string{"kafka.tools.StorageTool", "format", "-t", id, "-c", p.propertiesFile()}
	if p.config.Release == Newest {
		args = append(args, "--feature", "transaction.version="+strconv.Itoa(p.config.TransactionVersion))
	}
	cmd := p.java(ctx, args...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("format a broker's data folder: %w\n%s", err, out)
	}
	return nil
}

// java is the command that runs a class of Kafka's.
func (p *process) java(ctx context.Context, args ...string) *exec.Cmd {
	flags := []string{"-Xmx" + p.config.Heap, "-Dlog4j2.level=WARN"}
	if p.quick != "" {
		flags = append(flags, "-XX:SharedArchiveFile="+p.config.classes(p.quick))
	}
	return exec.CommandContext(ctx, "java", slices.Concat(flags, p.config.JVM,
		[]string{"-cp", filepath.Join(p.jars, "*")}, args)...)
}

func (p *process) addr() string { return p.client.Addr() }
func (p *process) pid() int     { return p.running.PID() }

// start starts the broker; ctx has no say in how long it lives. A ZooKeeper refuses a
// second one of an id.
func (p *process) start(ctx context.Context) error {
	if p.config.ZooKeeper {
		select {
		case <-time.After(time.Until(p.killed.Add(keeperSession * 3 / 2))):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return p.run("kafka.Kafka")
}

// run starts a class of Kafka's, or of what comes with it, with the properties.
func (p *process) run(class string) error {
	log, err := os.OpenFile(p.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	cmd := p.java(context.Background(), class, p.propertiesFile())
	cmd.Stdout, cmd.Stderr = log, log
	p.running, err = machine.Start(cmd)
	return err
}

func (p *process) end(ctx context.Context, how ending) error {
	switch how {
	case stop:
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		return p.running.Stop(ctx)
	case kill:
		p.running.Kill()
		p.killed = time.Now()
		return nil
	case remove:
		return p.remove()
	}
	return fmt.Errorf("kafkatest knows no ending %d", how)
}

// remove ends a broker that may be half made.
func (p *process) remove() error {
	if p.running != nil {
		p.running.Kill()
	}
	var err error
	for _, port := range []*machine.Port{p.client, p.controller} {
		if port != nil {
			err = errors.Join(err, port.Release())
		}
	}
	if p.dir != nil {
		err = errors.Join(err, p.dir.Remove())
	}
	return err
}

func (p *process) log() string {
	text, _ := os.ReadFile(p.logFile())
	return string(text[max(0, len(text)-3000):])
}
