package pulsar

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/base/topiclist"
	"cdcd/sink/target"
)

// examine checks the connection and the topics. It opens no producer or reader, because that
// could create a topic or block an exclusive producer.
func (c *Config) examine(ctx context.Context, needs target.Needs) target.Report {
	e := examination{config: c, tokens: &tokenSource{settings: c.auth}}
	var err error
	if e.probe, err = dialProbe(ctx, c, e.tokens); err != nil {
		e.addFatal(err)
		return e.Report
	}
	defer e.probe.close()
	e.Facts = append(e.Facts, fmt.Sprintf("connected to %s (%s), which accepts messages of up to %d bytes", c.ServiceURL, e.probe.version, e.probe.maxMessageSize))
	if e.checkNamespace(ctx) {
		e.checkTopics(ctx, needs.Topics)
		if list := topiclist.Requested(ctx); list != nil {
			*list = e.probe.listTopics(ctx, c.fullNamespace())
		}
	}
	e.checkBrokers(ctx)
	e.Facts = append(e.Facts, "not checked: schemas and other producers")
	return e.Report
}

// RetentionWarning returns the warning for cdcd check. Only Pulsar's admin API, which cdcd does not
// use, shows whether a namespace has a retention policy.
func (c *Config) RetentionWarning() event.Finding {
	namespace := c.fullNamespace()
	return event.Finding{
		Text: "cannot check the retention policy of " + namespace + "; without one, Pulsar deletes the messages of a topic that has no subscription, so snapshot rows and changes are lost",
		Fix:  "run pulsar-admin namespaces get-retention " + namespace + ", and if there is no policy, pulsar-admin namespaces set-retention " + namespace + " --time 7d --size -1",
	}
}

// examination is the state of one call of [Config.examine].
type examination struct {
	target.Report
	config *Config
	tokens *tokenSource
	probe  *probe

	brokers           []string // the advertised addresses of the topics' brokers
	existing, missing []string
}

// maxListedTopics limits the topic names in one line of a report.
const maxListedTopics = 5

func (e *examination) addFatal(err error) {
	f := event.Finding{Fatal: true, Text: err.Error()}
	if c, ok := errors.AsType[*clientError](err); ok {
		f.Text, f.Fix = c.problem(), c.fix
	}
	e.Found = append(e.Found, f)
}

// checkNamespace reports whether the namespace may exist. It ignores the broker's other errors,
// because the role may have permissions only for the connector's topics.
func (e *examination) checkNamespace(ctx context.Context) bool {
	namespace := e.config.fullNamespace()
	switch _, err := e.probe.lookUp(ctx, "persistent://"+namespace+"/cdcd", e.config.client.ListenerName, false); {
	case err == nil:
	case errorCode(err) == "":
		e.addFatal(classify("", err))
	// The protocol has no code for this error.
	case strings.Contains(err.Error(), "Namespace not found"), strings.Contains(err.Error(), "Namespace does not exist"):
		e.Found = append(e.Found, event.Finding{
			Fatal: true,
			Text:  "the Pulsar namespace " + namespace + " does not exist",
			Fix:   "pulsar-admin namespaces create " + namespace + " (if the tenant is also missing, first run pulsar-admin tenants create " + e.config.tenant + ")",
		})
	}
	return len(e.Found) == 0
}

func (e *examination) checkTopics(ctx context.Context, topics []target.Destination) {
	namespace := e.config.fullNamespace()
	var denied []string
	for _, d := range topics {
		topic, err := e.config.topicName(d.Name)
		if err != nil {
			e.addFatal(err)
			continue
		}
		switch err := e.checkTopic(ctx, d.Name, topic); {
		case err == nil:
		case errorCode(err) == "AuthorizationError":
			denied = append(denied, d.Name)
		default:
			e.addFatal(classify(topic, err))
			return
		}
	}
	if len(denied) > 0 {
		e.Found = append(e.Found, event.Finding{
			Fatal: true,
			Text:  fmt.Sprintf("the namespace %s does not exist, or the role has no permission for %s", namespace, message.List(denied, maxListedTopics)),
			Fix:   "pulsar-admin namespaces grant-permission " + namespace + " --role ROLE --actions produce,consume",
		})
	}
	if len(e.existing) > 0 {
		e.Facts = append(e.Facts, "topics in "+namespace+": "+message.List(e.existing, maxListedTopics))
	}
	if len(e.missing) > 0 {
		e.Facts = append(e.Facts, "new topics, which need automatic topic creation in "+namespace+": "+message.List(e.missing, maxListedTopics))
	}
}

func (e *examination) checkTopic(ctx context.Context, name, topic string) error {
	to, err := e.probe.lookUp(ctx, topic, e.config.client.ListenerName, false)
	if err != nil {
		return err
	}
	if to.broker != "" && !to.proxied && !slices.Contains(e.brokers, to.broker) {
		e.brokers = append(e.brokers, to.broker)
	}
	if !e.probe.readOnlyMetadata {
		return nil
	}
	switch n, err := e.probe.countPartitions(ctx, topic); {
	case errorCode(err) == "TopicNotFound":
		e.missing = append(e.missing, name)
	case err != nil:
		return err
	case n > 1:
		e.existing = append(e.existing, fmt.Sprintf("%s (%d partitions)", name, n))
	default:
		e.existing = append(e.existing, name)
	}
	return nil
}

// checkBrokers connects to the addresses that producers would use.
func (e *examination) checkBrokers(ctx context.Context) {
	for _, address := range e.brokers {
		direct := *e.config
		direct.addresses = []string{address}
		p, err := dialProbe(ctx, &direct, e.tokens)
		if err != nil {
			e.addFatal(err)
			continue
		}
		p.close()
	}
}
