package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
)

// Association identifies a topic's keys or values, which Confluent's registry may associate with
// a subject.
type Association struct {
	Mode    AssociationMode
	Cluster string // the Kafka cluster ID; "" matches every cluster
	Topic   string
	Side    string // "key" or "value"
}

// AssociationMode selects between an associated subject and Schema.Subject.
type AssociationMode uint8

// The association modes. The zero value disables lookups.
const (
	ReportAssociation  AssociationMode = iota + 1 // use Schema.Subject; see [Client.UnusedAssociations]
	PreferAssociation                             // fall back to Schema.Subject
	RequireAssociation                            // fail without an associated subject
)

// resolveSubject returns s with its final subject. It follows Confluent's AssociatedNameStrategy.
func (c *Client) resolveSubject(ctx context.Context, s Schema) (Schema, error) {
	a := s.Association
	if a.Mode != PreferAssociation && a.Mode != RequireAssociation {
		return s, nil
	}
	found, err := c.fetchAssociations(ctx, s)
	switch {
	case err != nil:
	case len(found) > 1:
		err = c.refuse(s, "several subjects are associated with the %s of topic %s; set subject.name.strategy.kafka.cluster.id", a.Side, a.Topic)
	case len(found) == 1 && found[0].Subject == "":
		err = c.refuse(s, "the association for the %s of topic %s has no subject; check the URL", a.Side, a.Topic)
	case len(found) == 1:
		s.Subject = found[0].Subject
	case a.Mode == RequireAssociation:
		err = c.refuse(s, "no subject is associated with the %s of topic %s; create the association, or set subject.name.strategy.fallback.type=TOPIC", a.Side, a.Topic)
	}
	return s, err
}

func (c *Client) fetchAssociations(ctx context.Context, s Schema) (found []struct{ Subject string }, err error) {
	a := s.Association
	err = c.get(ctx, s, fmt.Sprintf("/associations/resources/%s/%s?resourceType=topic&associationType=%s",
		url.PathEscape(cmp.Or(a.Cluster, "-")), url.PathEscape(a.Topic), a.Side), &found)
	if refused, ok := errors.AsType[*RefusedError](err); ok && refused.Status == http.StatusForbidden {
		refused.hint = "grant permission to read the associations of topic " + a.Topic
	}
	return found, ignoreStatus(err, http.StatusNotFound) // older registries have no associations
}

// UnusedAssociations describes the associated subjects that schemas with [ReportAssociation] did
// not use. It checks each schema once. If the registry is unavailable, the next call resumes.
func (c *Client) UnusedAssociations(ctx context.Context) (unused []string, err error) {
	c.mu.Lock()
	pending := c.unchecked
	c.unchecked = nil
	c.mu.Unlock()
	for i, s := range pending {
		found, err := c.fetchAssociations(ctx, s)
		if _, ok := errors.AsType[*UnavailableError](err); ok {
			c.mu.Lock()
			c.unchecked = append(c.unchecked, pending[i:]...)
			c.mu.Unlock()
		}
		if ignoreStatus(err, http.StatusForbidden) != nil { // permissions differ between topics
			return unused, err
		}
		for _, a := range found {
			if a.Subject != s.Subject {
				unused = append(unused, fmt.Sprintf("%s: topic %s uses subject %s instead of %s", c.cfg.Name, s.Association.Topic, s.Subject, a.Subject))
			}
		}
	}
	return unused, nil
}
