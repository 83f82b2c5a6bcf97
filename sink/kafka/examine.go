package kafka

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/event"
	"cdcd/sink/target"
)

// Examine looks at the Kafka cluster as a connector's start and its first records do, as
// far as brokers tell it, and changes nothing. It takes no longer than ctx allows.
func Examine(ctx context.Context, c TxnConfig, n target.Needs) target.Report {
	c, err := c.withDefaults()
	if err != nil {
		return target.Report{Found: []event.Finding{{Fatal: true, Text: err.Error()}}}
	}
	cl, err := newClient(c.Config)
	if err != nil {
		return target.Report{Found: []event.Finding{{Fatal: true, Text: err.Error()}}}
	}
	defer cl.close()
	return (&checker{client: cl, cfg: c, needs: n, starts: true}).report(ctx)
}

// Examine is [Examine] over the sink's connections.
func (t *Transactional) Examine(ctx context.Context, n target.Needs) target.Report {
	return (&checker{client: t.k.client, cfg: t.cfg, needs: n}).report(ctx)
}

// Examine is [Examine] over the sink's connections.
func (k *Kafka) Examine(ctx context.Context, n target.Needs) target.Report {
	n.Plain = true
	return (&checker{client: k.client, cfg: TxnConfig{Config: k.cfg}, needs: n}).report(ctx)
}

// checker looks at a cluster. What a broker does not tell is passed over.
type checker struct {
	target.Report

	client  *client
	cfg     TxnConfig
	needs   target.Needs
	starts  bool // the position is not known yet: a sink that runs has taken it over
	fix     remedies
	able    abilities
	brokers int
	control int32             // id of the controller
	broker  map[string]string // configuration of a broker; nil where it may not be seen
}

func (c *checker) fatal(fix, format string, args ...any) {
	c.Found = append(c.Found, event.Finding{Fatal: true, Text: fmt.Sprintf(format, args...), Fix: fix})
}

func (c *checker) warn(fix, format string, args ...any) {
	c.Found = append(c.Found, event.Finding{Text: fmt.Sprintf(format, args...), Fix: fix})
}

func (c *checker) fact(format string, args ...any) {
	c.Facts = append(c.Facts, fmt.Sprintf(format, args...))
}

func (c *checker) report(ctx context.Context) target.Report {
	c.fix = remediesFor(c.cfg.Config)
	switch err := c.look(ctx); {
	case Refused(err):
		c.fatal("", "Kafka at %s refuses: %v", brokerList(c.cfg.Brokers), err)
	case errors.Is(err, context.DeadlineExceeded):
		c.fatal("", "Kafka at %s does not answer in time: is the address right, and does security.protocol say what the port speaks?", brokerList(c.cfg.Brokers))
	case err != nil:
		c.fatal("", "Kafka at %s does not answer: %v", brokerList(c.cfg.Brokers), err)
	}
	return c.Report
}

// look fails where the cluster cannot be looked at.
func (c *checker) look(ctx context.Context) error {
	if err := c.greet(ctx); err != nil {
		return err
	}
	steps := []func(context.Context) error{c.topics}
	if !c.needs.Plain {
		steps = []func(context.Context) error{c.transactions, c.stateTopic, c.topics}
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// greet learns what the brokers are.
func (c *checker) greet(ctx context.Context) error {
	resp, err := c.client.metadata(ctx, []string{})
	if err != nil {
		return err
	}
	c.brokers, c.control = len(resp.Brokers), resp.ControllerID
	c.fact("%d brokers answer at %s", c.brokers, brokerList(c.cfg.Brokers))
	if c.able, err = c.client.abilities(ctx); err != nil {
		return err
	}
	node := resp.Brokers[0].NodeID
	c.broker, err = c.client.configs(ctx, node, kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(node)))
	if Refused(err) { // it takes DescribeConfigs on the cluster, which a connector does not need
		c.fact("the account may not see the brokers' settings, and nothing is said of them")
		return nil
	}
	return err
}

// number is a setting of the brokers, 0 where it is not known.
func (c *checker) number(name string) int {
	n, _ := strconv.Atoi(c.broker[name])
	return n
}

const transactionTopic = "__transaction_state"

// transactions looks at whether the brokers have those that the connector needs.
func (c *checker) transactions(ctx context.Context) error {
	if _, err := c.able.level(c.cfg.Classic); err != nil {
		c.Found = append(c.Found, event.Finding{Fatal: !c.needs.Requested, Text: strings.TrimPrefix(err.Error(), "sink: "), Fix: "exactly.once.support=disabled"})
		return nil
	}
	timeout := c.cfg.Timeout.Milliseconds()
	if most := c.number("transaction.max.timeout.ms"); most > 0 && timeout > int64(most) {
		c.fatal(fmt.Sprintf("producer.override.transaction.timeout.ms=%d", most),
			"transaction.timeout.ms is larger than transaction.max.timeout.ms of the brokers: %v, and they allow %v", c.cfg.Timeout, time.Duration(most)*time.Millisecond)
	}
	resp, err := c.client.metadata(ctx, []string{transactionTopic})
	if err != nil {
		return err
	}
	if err := codeError(resp.Topics[0].ErrorCode); errors.Is(err, kafkago.UnknownTopicOrPartition) {
		if replicas := c.number("transaction.state.log.replication.factor"); replicas > c.brokers {
			c.fatal("transaction.state.log.replication.factor=1 and transaction.state.log.min.isr=1 in server.properties, and a restart of the broker",
				"Kafka cannot make or load the topic __transaction_state: it is to have %d replicas, and there are %d brokers", replicas, c.brokers)
		}
		c.fact("the brokers have transactions")
		return nil // to ask for a coordinator would make the topic
	}
	id := c.cfg.TransactionalID()
	switch err := (&coordinators{client: c.client, id: id, broker: anyBroker}).find(ctx); {
	case errors.Is(err, kafkago.TransactionalIDAuthorizationFailed):
		c.fatal(c.fix.allow([]string{"Write", "Describe"}, "transactional-id", id), "the principal needs the ACLs Write and Describe on transactional id %s", id)
	case errors.Is(err, kafkago.GroupCoordinatorNotAvailable):
		c.fatal("", "Kafka cannot make or load the topic __transaction_state now: the log of the broker has the reason")
	case err != nil:
		return err
	default:
		c.fact("the brokers have transactions, and a coordinator for %s", id)
	}
	return nil
}

// abilities asks what the brokers can.
func (c *client) abilities(ctx context.Context) (abilities, error) {
	req := kmsg.NewPtrApiVersionsRequest()
	req.SetVersion(3)
	req.ClientSoftwareName, req.ClientSoftwareVersion = "cdcd", "0"
	r, err := c.ask(ctx, req)
	if err != nil {
		return abilities{}, err
	}
	resp := r.(*kmsg.ApiVersionsResponse)
	return abilitiesOf(resp), codeError(resp.ErrorCode)
}
